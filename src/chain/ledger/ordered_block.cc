#include "ledger/ordered_block.h"

#include <algorithm>

#include "ledger/transaction_codes.h"

namespace grapevine::ledger {

base::Result<base::Bytes> AsOrdered(const base::Bytes& block) {
  GRAPEVINE_ASSIGN(auto&& view, ParseBlock(block));
  MakeOrdered(view);
  return base::Bytes(SerializeBlock(view));
}

void MakeOrdered(BlockView& block) {
  block.metadata.resize(std::max(block.metadata.size(), kCommitHashSlot + 1));
  block.metadata[kTransactionsFilterSlot] = {};
  block.metadata[kCommitHashSlot] = {};
}

}  // namespace grapevine::ledger
