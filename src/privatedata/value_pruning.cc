// Deletes the index entries of private values that were overwritten or deleted, or whose transaction was invalid. It
// only saves queries time: they check each entry against the world state.
#include <algorithm>
#include <tuple>

#include "crypto/hash.h"
#include "privatedata/value_entries.h"
#include "privatedata/value_indexes.h"
#include "query/effort.h"

namespace grapevine::privatedata {

using base::ByteView;
using base::Result;

namespace {

constexpr std::size_t kRecordsOfPruningPart = kBytesOfValuePart / kBytesOfValueRecord;
// No further sets are checked while so many records wait in memory for a slow reader.
constexpr std::size_t kMaxOutdatedRecords = 20'000;
// Searches pass over deleted entries until a compaction, which costs more in a larger store. It is asked for after so
// many entries, and after one entry for so many stored bytes.
constexpr std::uint64_t kMinPrunedPerCompaction = 10'000;
constexpr std::uint64_t kStoredBytesPerPruned = 4096;

}  // namespace

void ValueIndexes::NoteUnchecked(const SetPlace& place, base::IndexBatch& batch) {
  std::string key = PlaceKey(place);
  batch.Put(prefix_ + kUncheckedKind + key, {});
  if (!unchecked_from_ || key < *unchecked_from_) unchecked_from_ = std::move(key);
}

Result<void> ValueIndexes::Prune(const follower::JudgedState& chain, std::uint64_t oldest_reader,
                                 base::IndexBatch& batch, IndexWork& work) {
  if (catalog_.indexes.front().phase != Phase::kComplete) return {};
  std::size_t waiting = 0;
  for (const Outdated& outdated : outdated_) waiting += outdated.records;
  if (unchecked_from_ && waiting < kMaxOutdatedRecords) {
    // The sets stay unchecked while the world state is not open.
    const auto state = chain.Freeze();
    const auto has_more = state ? FindOutdated(**state) : false;
    if (!has_more) return std::unexpected(has_more.error());
    if (*has_more) work.has_more = true;
  }
  for (std::size_t deleted = 0; !outdated_.empty() && outdated_.front().height <= oldest_reader;
       outdated_.pop_front()) {
    if (waiting >= kMaxOutdatedRecords || deleted >= kRecordsOfPruningPart) work.has_more = true;
    if (deleted >= kRecordsOfPruningPart) break;
    deleted += outdated_.front().records;
    if (auto done = DeleteOutdated(outdated_.front(), batch); !done) return done;
  }
  return {};
}

// Checks the keys of the next unchecked sets, and returns whether more can be checked at once.
Result<bool> ValueIndexes::FindOutdated(const follower::JudgedState& state) {
  const std::string prefix = prefix_ + kUncheckedKind;
  std::vector<SetPlace> places;
  const auto scanned =
      store_->ScanFrom(prefix, prefix + *std::exchange(unchecked_from_, std::nullopt), [&](ByteView key, ByteView) {
        key.remove_prefix(prefix.size());
        if (auto place = TakePlace(key)) places.push_back(std::move(*place));
        return places.size() <= kRecordsOfPruningPart;
      });
  if (!scanned) return std::unexpected(scanned.error());
  Outdated outdated{.height = state.height()};
  std::set<std::tuple<ByteView, ByteView, std::string>> seen;
  query::Effort part(kBytesOfValuePart);
  bool has_more = false;
  for (const SetPlace& place : places) {
    has_more = part.is_exhausted() || outdated.records >= kRecordsOfPruningPart;
    if (has_more || place.block >= state.height()) {
      unchecked_from_ = PlaceKey(place);
      break;
    }
    const auto rwset = store_->Get(prefix_ + kHeldKind + PlaceKey(place));
    if (!rwset) return std::unexpected(rwset.error());
    for (const WrittenValue& write : WrittenValuesOf(*rwset ? ByteView(**rwset) : ByteView())) {
      part.Spend(kBytesOfValueRecord + write.value.size());
      if (!seen.emplace(place.chaincode, place.collection, write.key).second) continue;
      if (auto checked = CheckKey(state, place, write.key, outdated); !checked) return std::unexpected(checked.error());
    }
    outdated.checked.push_back(prefix + PlaceKey(place));
    ++outdated.records;
  }
  if (outdated.records > 0) outdated_.push_back(std::move(outdated));
  return has_more;
}

Result<void> ValueIndexes::CheckKey(const follower::JudgedState& state, const SetPlace& place, ByteView key,
                                    Outdated& outdated) const {
  const auto known = state.Get(state::HashedNamespace(place.chaincode, place.collection), crypto::Sha256(key).view());
  if (!known) return std::unexpected(known.error());
  std::optional<SetPlace> current;
  if (*known)
    current = SetPlace{(*known)->version.block, (*known)->version.transaction, place.chaincode, place.collection};
  const std::string start =
      ValueEntryStart(ValueEntryPrefix(prefix_, {.collection = {place.chaincode, place.collection}}), key);
  std::vector<SetPlace> others;
  // Each version of a key has an unchecked set, so those beyond the bound are found later.
  auto scanned = store_->Scan(start, [&](ByteView entry, ByteView) {
    entry.remove_prefix(start.size());
    const auto version = TakeVersion(entry);
    if (!version || version->first >= state.height()) return false;
    SetPlace other{version->first, version->second, place.chaincode, place.collection};
    if (other != current) others.push_back(std::move(other));
    return others.size() < kMaxOutdatedRecords;
  });
  if (!scanned || others.empty()) return scanned;
  // Another set may have the value if the last transaction wrote only metadata, or if its set is missing.
  const auto is_replaced = current ? HasEntry(*current, key) : true;
  if (!is_replaced) return std::unexpected(is_replaced.error());
  if (!*is_replaced) return {};
  for (const SetPlace& other : others) outdated.keys[other].emplace(key);
  outdated.records += others.size();
  return {};
}

// The sets are read again, because a deletion must not bring a key that was purged meanwhile back to the disk.
Result<void> ValueIndexes::DeleteOutdated(const Outdated& outdated, base::IndexBatch& batch) {
  for (const auto& set : outdated.keys) {
    const SetPlace& place = set.first;
    const auto rwset = store_->Get(prefix_ + kHeldKind + PlaceKey(place));
    if (!rwset) return std::unexpected(rwset.error());
    if (!*rwset) continue;
    std::vector<WrittenValue> writes = WrittenValuesOf(**rwset);
    std::erase_if(writes, [&](const WrittenValue& write) { return !set.second.contains(write.key); });
    for (ValueEntry& entry : ValueEntriesOf(prefix_, place, writes, ColumnsOf(place))) {
      pruned_.Add(entry.prefix, {entry.key, entry.key + '\0'});
      ++pruned_entries_;
      batch.Delete(std::move(entry.key));
    }
    catalog_.min_height = std::max(catalog_.min_height, outdated.height);
    is_catalog_changed_ = true;
  }
  for (const std::string& record : outdated.checked) batch.Delete(record);
  return {};
}

IndexGarbage ValueIndexes::TakeGarbage(std::uint64_t stored_bytes) {
  if (pruned_entries_ >= std::max(kMinPrunedPerCompaction, stored_bytes / kStoredBytesPerPruned)) {
    garbage_.Add(std::exchange(pruned_, {}));
    pruned_entries_ = 0;
  }
  return std::exchange(garbage_, {});
}

}  // namespace grapevine::privatedata
