#include "ledger/ordered_block.h"

#include <algorithm>

#include "ledger/block.h"
#include "ledger/transaction_codes.h"

namespace grapevine::ledger {

base::Result<base::Bytes> AsOrdered(const base::Bytes& block) {
  auto view = ParseBlock(block);
  if (!view) return std::unexpected(view.error());
  view->metadata.resize(std::max(view->metadata.size(), kCommitHashSlot + 1));
  view->metadata[kTransactionsFilterSlot] = {};
  view->metadata[kCommitHashSlot] = {};
  return base::Bytes(SerializeBlock(*view));
}

}  // namespace grapevine::ledger
