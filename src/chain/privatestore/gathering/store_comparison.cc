#include "privatestore/gathering/store_comparison.h"

#include <utility>

#include "privatestore/gathering/block_step.h"
#include "privatestore/store/index_walk.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

// Purges are stored by hash. So many are sorted by block at a time, which takes about 20 MB.
constexpr std::size_t kMaxListedPurges = 50'000;
// Counting reads all sets while pushes wait, so a larger store is counted only if its count of missing sets is wrong.
constexpr std::uint64_t kMaxRecountedBytes = std::uint64_t{256} << 20;

}  // namespace

Result<void> StoreComparison::ComparePurges(CommittedStore& store, committer::StateView& chain,
                                            std::size_t max_blocks) {
  GatherProgress progress = *store.progress();
  for (; !unconfirmed_.empty() && max_blocks > 0; --max_blocks, unconfirmed_.erase(unconfirmed_.begin())) {
    auto& [number, left] = *unconfirmed_.begin();
    GRAPEVINE_ASSIGN(const auto& block, ReadParsed(chain, number));
    for (const KeyPurge& purge : FindPurges(block)) left.erase(purge);
    if (left.empty()) continue;
    for (const KeyPurge& purge : left) {
      // A new block may have purged the key since it was listed.
      SetPlace later = purge.place;
      ++later.transaction;
      GRAPEVINE_ASSIGN(const auto& is_replaced, store.WasPurged(later, purge.key_hash));
      if (!is_replaced) store.ForgetPurge(purge);
    }
    progress.Revisit(0);
    GRAPEVINE_TRY(store.WriteProgress(progress));
  }
  if (!unconfirmed_.empty()) return {};
  GRAPEVINE_ASSIGN(auto&& purges, store.ListPurges(last_listed_, kMaxListedPurges));
  has_compared_purges_ = purges.empty();
  if (has_compared_purges_) return {};
  last_listed_ = purges.back();
  for (KeyPurge& purge : purges) {
    const std::uint64_t number = purge.place.block;
    if (number >= chain.first_block() && number < progress.next) unconfirmed_[number].insert(std::move(purge));
  }
  return {};
}

Result<void> StoreComparison::Finish(CommittedStore& store, const committer::StateView& chain) const {
  GatherProgress progress = *store.progress();
  progress.is_comparing = false;
  Result<void> done = RemoveForeignSamples(store, chain);
  if (done) done = CorrectCounters(store);
  return done ? store.WriteProgress(progress) : done;
}

// One of these would make a later snapshot of this chain look like another chain's.
Result<void> StoreComparison::RemoveForeignSamples(CommittedStore& store, const committer::StateView& chain) const {
  return WalkKeys(index_, prefix_ + kSampleKind, [&](ByteView slot) -> Result<void> {
    std::string key = prefix_ + kSampleKind + std::string(slot);
    GRAPEVINE_ASSIGN(const auto& sample, index_.Get(key));
    ByteView id = sample ? ByteView(*sample) : ByteView();
    GRAPEVINE_ASSIGN(const auto& is_own, TakeVersion(id) ? chain.HasTransaction(id) : false);
    if (!is_own) store.batch().Delete(std::move(key));
    return {};
  });
}

Result<void> StoreComparison::CorrectCounters(CommittedStore& store) const {
  CollectionUse all;
  for (const auto& [name, use] : store.uses()) {
    all.bytes += use.bytes;
    all.missing += use.missing;
  }
  std::uint64_t missing = 0;
  auto counted = index_.Scan(prefix_ + kMissingKind, [&](ByteView, ByteView) {
    ++missing;
    return true;
  });
  return counted && (all.bytes <= kMaxRecountedBytes || all.missing != missing) ? store.Recount() : counted;
}

}  // namespace grapevine::privatestore
