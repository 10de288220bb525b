#include "privatedata/imported_sets.h"

#include <algorithm>
#include <set>
#include <utility>

#include "crypto/hash.h"
#include "privatedata/index_walk.h"
#include "privatedata/private_set.h"

namespace grapevine::privatedata {

using base::ByteView;
using base::Result;

namespace {

// This kind of key follows kImportedKind in the store.
constexpr char kImportPositionKind = 'j';  // -> the block at which the next import continues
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
  auto cleared = WalkKeys(index_, prefix_ + kImportedKind, [&](ByteView place) -> Result<void> {
    batch.Delete(prefix_ + kImportedKind + std::string(place));
    return batch.changes.size() < kMaxClearedSets ? Result<void>() : index_.Write(std::exchange(batch, {}), false);
  });
  if (cleared) cleared = index_.Write(batch, true);
  return cleared ? index_.Compact(prefix_ + kImportedKind, prefix_ + kImportPositionKind) : cleared;
}

Result<std::uint64_t> ImportedSets::Position() const {
  const auto value = index_.Get(prefix_ + kImportPositionKind);
  if (!value) return std::unexpected(value.error());
  if (!*value) return 0;
  ByteView rest = **value;
  const auto version = TakeVersion(rest);
  return version ? version->first : 0;
}

void ImportedSets::SetPosition(std::uint64_t block, base::IndexBatch& batch) const {
  batch.Put(prefix_ + kImportPositionKind, VersionKey(block, 0));
}

Result<bool> ImportedSets::Has(const SetPlace& place) const {
  const auto rwset = index_.Get(prefix_ + kImportedKind + PlaceKey(place));
  if (!rwset) return std::unexpected(rwset.error());
  return rwset->has_value();
}

Result<std::optional<std::uint64_t>> ImportedSets::FindBlock(std::uint64_t first) const {
  const std::string kind = prefix_ + kImportedKind;
  std::optional<std::uint64_t> block;
  const auto scanned = index_.ScanFrom(kind, kind + VersionKey(first, 0), [&](ByteView key, ByteView) {
    key.remove_prefix(kind.size());
    if (const auto place = TakePlace(key)) block = place->block;
    return !block;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return block;
}

Result<std::map<SetPlace, std::string>> ImportedSets::Read(std::uint64_t block) const {
  const std::string kind = prefix_ + kImportedKind;
  std::map<SetPlace, std::string> sets;
  const auto scanned = index_.ScanFrom(kind, kind + VersionKey(block, 0), [&](ByteView key, ByteView rwset) {
    key.remove_prefix(kind.size());
    auto place = TakePlace(key);
    if (place && place->block != block) return false;
    if (place) sets.emplace(std::move(*place), rwset);
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return sets;
}

KeyRange ImportedSets::KeysOf(const BlockRange& blocks) const {
  const std::string kind = prefix_ + kImportedKind;
  return {kind + VersionKey(blocks.first, 0), kind + VersionKey(blocks.last + 1, 0)};
}

bool IsCommittedSetOrRest(ByteView rwset, const CommittedSet& committed) {
  if (crypto::Sha256(rwset).view() == committed.hash) return true;
  const std::vector<std::string> hashes = WrittenKeyHashes(rwset);
  const std::set<ByteView> written(hashes.begin(), hashes.end());
  const auto is_absent = [&](ByteView key_hash) { return !written.contains(key_hash); };
  const auto absent =
      std::ranges::count_if(committed.writes, [&](const state::KeyWrite* write) { return is_absent(write->key); });
  const bool has_other_keys = hashes.size() + static_cast<std::size_t>(absent) != committed.writes.size();
  return absent > 0 && !hashes.empty() && !has_other_keys && HasWrites(rwset, committed.writes, is_absent);
}

}  // namespace grapevine::privatedata
