// Released programs remove the private data that does not fit their chain, and take changes one by one.
#include "privatedata/store/committed_store.h"

#include "privatedata/sets/set_proof.h"
#include "privatedata/store/index_walk.h"
#include "privatedata/store/transient_keys.h"

namespace grapevine::privatedata {

using base::ByteView;
using base::Result;

std::vector<SetPlace> CommittedStore::TakeFound() {
  changes_.arrived.clear();
  return std::exchange(changes_.found, {});
}

std::optional<BlockRange> CommittedStore::TakeGarbage() {
  std::optional<BlockRange> all;
  for (const BlockRange& blocks : std::exchange(changes_.garbage, {})) all = BlockRange::Around(all, blocks);
  return all;
}

// Until the new chain has reached the marked block, its sets wait among the pushed ones, and may be the only copies.
Result<void> CommittedStore::ClearForAnotherChain() {
  return RemoveAll(progress_ && progress_->first_block.value_or(progress_->marked_block) > 0);
}

Result<void> CommittedStore::RemoveAll(bool keeps_pushed) {
  constexpr std::size_t kMaxDeletedAtOnce = 10'000;
  const std::uint64_t end = progress_ ? std::max(progress_->next, progress_->older_end) : 0;
  loaded_ = false;
  batch_ = {};
  const auto removed = WalkKeys(*index_, prefix_, [&](ByteView rest) -> Result<void> {
    if (keeps_pushed && IsTransientKey(rest)) return {};
    if (rest != ByteView(&kProgressKind, 1)) batch_.Delete(prefix_ + std::string(rest));
    return batch_.changes.size() < kMaxDeletedAtOnce ? Result<void>() : index_->Write(std::exchange(batch_, {}), false);
  });
  if (!removed) return removed;
  if (keeps_pushed) {
    // An empty record begins at block 0, so the retention waits until these sets are committed.
    batch_.Put(Key(kProgressKind, {}), "");
  } else {
    batch_.Delete(Key(kProgressKind, {}));
  }
  batch_.Put(Key(kGarbageKind, {}), VersionKey(0, end));
  return index_->Write(std::exchange(batch_, {}), false);
}

Result<void> CommittedStore::RemoveIfWrong(const SetPlace& place, const CommittedSet& committed) {
  const auto held = Read(place);
  if (!held) return std::unexpected(held.error());
  if (!*held || !CompareSet(**held, committed).is_wrong) return {};
  Replace(place, *held, std::nullopt);
  return Write();
}

Result<void> CommittedStore::RemovePossiblyPurged(follower::JudgedState& chain) {
  const auto is_same_chain = CheckSnapshot(chain);
  if (!is_same_chain) return std::unexpected(is_same_chain.error());
  if (!progress_ || !*is_same_chain) return {};
  return WalkKeys(*index_, Key(kHeldKind, {}), [&](ByteView rest) -> Result<void> {
    const auto place = TakePlace(rest);
    if (!place || place->block >= chain.first_block()) return {};
    const auto held = Read(*place);
    if (!held) return std::unexpected(held.error());
    if (!*held) return {};
    const auto kept = WithoutPossiblyPurged(chain, *place, **held, progress_->next);
    if (!kept) return std::unexpected(kept.error());
    Replace(*place, *held, *kept);
    return Write();
  });
}

}  // namespace grapevine::privatedata
