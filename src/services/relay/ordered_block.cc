#include "services/relay/ordered_block.h"

#include <algorithm>
#include <cstddef>

#include "ledger/block.h"

namespace grapevine::services {

namespace {

constexpr std::size_t kCommitHashSlot = 4;

}  // namespace

base::Result<base::Bytes> AsOrdered(const base::Bytes& block) {
  auto view = ledger::ParseBlock(block);
  if (!view) return std::unexpected(view.error());
  view->metadata.resize(std::max(view->metadata.size(), kCommitHashSlot + 1));
  view->metadata[ledger::kTransactionsFilterSlot] = {};
  view->metadata[kCommitHashSlot] = {};
  return base::Bytes(ledger::SerializeBlock(*view));
}

}  // namespace grapevine::services
