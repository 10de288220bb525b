#include "privatestore/store/imported_sets.h"

#include <utility>

#include "privatestore/store/index_walk.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

// This kind of key follows kImportedKind in the store.
constexpr char kImportPositionKind = 'j';  // -> the block at which the next import continues
constexpr char kComparedValuesEnd = 'v';   // follows that kind -> a height, and the store's mark of damage
constexpr std::size_t kMaxClearedSets = 10'000;

}  // namespace

void ImportedSets::Add(const SetPlace& place, ByteView rwset, base::IndexBatch& batch) const {
  batch.Put(prefix_ + kImportedKind + PlaceKey(place), std::string(rwset));
}

void ImportedSets::Remove(const SetPlace& place, base::IndexBatch& batch) const {
  batch.Delete(prefix_ + kImportedKind + PlaceKey(place));
}

Result<void> ImportedSets::Clear() const {
  base::IndexBatch batch;
  batch.Delete(prefix_ + kImportPositionKind);
  batch.Delete(prefix_ + kImportPositionKind + kComparedValuesEnd);
  auto cleared = WalkKeys(index_, prefix_ + kImportedKind, [&](ByteView place) -> Result<void> {
    batch.Delete(prefix_ + kImportedKind + std::string(place));
    return batch.changes.size() < kMaxClearedSets ? Result<void>() : index_.Write(std::exchange(batch, {}), false);
  });
  if (cleared) cleared = index_.Write(batch, true);
  return cleared ? index_.Compact(prefix_ + kImportedKind, prefix_ + kImportPositionKind) : cleared;
}

Result<std::uint64_t> ImportedSets::Position() const {
  GRAPEVINE_ASSIGN(const auto& value, index_.Get(prefix_ + kImportPositionKind));
  if (!value) return 0;
  ByteView rest = *value;
  const auto version = TakeVersion(rest);
  return version ? version->first : 0;
}

void ImportedSets::SetPosition(std::uint64_t block, base::IndexBatch& batch) const {
  batch.Put(prefix_ + kImportPositionKind, VersionKey(block, 0));
}

Result<std::uint64_t> ImportedSets::ComparedHeight(ByteView damage) const {
  GRAPEVINE_ASSIGN(const auto& value, index_.Get(prefix_ + kImportPositionKind + kComparedValuesEnd));
  if (!value) return 0;
  ByteView rest = *value;
  const auto version = TakeVersion(rest);
  return version && rest == damage ? version->first : 0;
}

void ImportedSets::SetComparedHeight(std::uint64_t height, ByteView damage, base::IndexBatch& batch) const {
  batch.Put(prefix_ + kImportPositionKind + kComparedValuesEnd, VersionKey(height, 0).append(damage));
}

Result<bool> ImportedSets::Has(const SetPlace& place) const {
  GRAPEVINE_ASSIGN(const auto& rwset, index_.Get(prefix_ + kImportedKind + PlaceKey(place)));
  return rwset.has_value();
}

Result<std::optional<std::uint64_t>> ImportedSets::FindBlock(std::uint64_t first) const {
  return FindFirstBlock(index_, prefix_ + kImportedKind, first);
}

Result<std::map<SetPlace, std::string>> ImportedSets::Read(std::uint64_t block) const {
  std::map<SetPlace, std::string> sets;
  GRAPEVINE_TRY(ScanBlock(index_, prefix_ + kImportedKind, block,
                          [&](const SetPlace& place, ByteView, ByteView rwset) { sets.emplace(place, rwset); }));
  return sets;
}

}  // namespace grapevine::privatestore
