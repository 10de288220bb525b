#include "privatedata/chain_mark.h"

#include "msp/block.h"

namespace grapevine::privatedata {

using base::ErrorCode;
using base::Result;

Result<bool> ChainMark::ClearIfForeign(CommittedStore& store) {
  if (is_known_) return false;
  if (auto loaded = store.Load(); !loaded) return std::unexpected(loaded.error());
  if (!store.progress() || store.progress()->marked_hash.empty()) return false;
  const GatherProgress& progress = *store.progress();
  const auto marked = blocks_.ReadByHash(progress.marked_hash);
  is_known_ = marked.has_value();
  if (is_known_ || marked.error().code != ErrorCode::kNotFound) return false;
  // Nobody else may have what is kept: it goes only if the block itself says so, too.
  const auto own = blocks_.Read(progress.marked_block);
  const auto block = own ? msp::ParseBlock(*own) : std::unexpected(own.error());
  if (!block || block->header.Hash().view() == progress.marked_hash) return false;
  if (auto cleared = store.ClearForAnotherChain(); !cleared) return std::unexpected(cleared.error());
  return true;
}

Result<void> ChainMark::Set(CommittedStore& store, std::uint64_t first_block) {
  if (!store.progress() || !store.progress()->marked_hash.empty()) return {};
  const auto first = blocks_.Read(first_block);
  const auto block = first ? msp::ParseBlock(*first) : std::unexpected(first.error());
  if (!block) return {};  // next time
  GatherProgress progress = *store.progress();
  progress.marked_block = first_block;
  progress.marked_hash = block->header.Hash().ToString();
  is_known_ = true;
  store.SetProgress(progress);
  // A channel without private data needs no store: the mark comes with the first content.
  return store.is_written() ? store.WriteProgress(progress) : Result<void>();
}

}  // namespace grapevine::privatedata
