// Deletes the index entries of private values that were overwritten or deleted, or whose transaction was invalid. An
// entry that stays keeps the mark kTrusted only if the world state has its version and its value's hash.
#include <algorithm>
#include <iterator>

#include "crypto/hash.h"
#include "privatestore/store/exact_index.h"
#include "privatestore/store/value_entries.h"
#include "privatestore/store/value_indexes.h"
#include "query/effort.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

constexpr std::size_t kRecordsOfPruningPart = kBytesOfValuePart / kBytesOfValueRecord;
// No further sets are checked while so many records wait in memory for a slow reader.
constexpr std::size_t kMaxOutdatedRecords = 20'000;
// Each job lists the keys that wait, so it leaves the comparison to the queries if there are more records than this.
constexpr std::size_t kMaxListedOutdatedRecords = 4096;
// Searches pass over deleted entries until a compaction, which costs more in a larger store. It is asked for after so
// many entries, and after one entry for so many stored bytes.
constexpr std::uint64_t kMinPrunedPerCompaction = 10'000;
constexpr std::uint64_t kStoredBytesPerPruned = 4096;

struct IndexedKey {
  ByteView key;
  std::vector<state::Version> versions{};
  std::vector<std::pair<state::Version, crypto::Digest>> trusted{};  // These entries carry values with these hashes.
};
using IndexedKeys = std::map<std::string, IndexedKey>;  // The entries of each key begin with its text here.

// Finds the versions below `height` that have entries. One scan serves all keys that are neighbours in the index.
Result<void> FindIndexedVersions(const base::KeyValueIndex& store, std::uint64_t height, IndexedKeys& keys) {
  for (auto at = keys.begin(); at != keys.end();) {
    const std::string& start = at->first;
    const ByteView common(start.begin(), std::ranges::mismatch(start, keys.rbegin()->first).in1);
    bool goes_on = true;
    auto scanned = store.ScanFrom(common, start, [&](ByteView entry, ByteView value) {
      while (at != keys.end() && entry.substr(0, at->first.size()) > at->first) ++at;
      goes_on = at != keys.end() && entry.starts_with(at->first);
      if (!goes_on) return false;
      entry.remove_prefix(at->first.size());
      const auto version = TakeVersion(entry);
      // Each version of a key has an unchecked set, so those beyond the bound are found later.
      if (version && version->first < height && at->second.versions.size() < kMaxOutdatedRecords) {
        at->second.versions.push_back({version->first, version->second});
        if (const auto content = DecodeEntryContent(value); content && content->mark == ValueMark::kTrusted) {
          at->second.trusted.emplace_back(at->second.versions.back(), crypto::Sha256(content->value));
        }
      } else {
        ++at;
      }
      return true;
    });
    if (!scanned || goes_on) return scanned;
  }
  return {};
}

using ValuesByKey = std::vector<std::pair<std::string, std::string>>;

// Returns what the set at `place` still has for these keys. It is read only if a copy is lacking.
Result<ValuesByKey> ReadValuesOfSet(const base::KeyValueIndex& store, const std::string& channel, const SetPlace& place,
                                    const std::set<std::string, std::less<>>& keys) {
  ValuesByKey values;
  for (const std::string& key : keys) {
    GRAPEVINE_ASSIGN(auto&& copy, ReadCopiedValue(store, channel, place, key));
    if (!copy) break;
    values.emplace_back(key, std::move(*copy));
  }
  if (values.size() == keys.size()) return values;
  values.clear();
  GRAPEVINE_ASSIGN(const auto& rwset, store.Get(channel + kHeldKind + PlaceKey(place)));
  for (const WrittenValue& write : WrittenValuesOf(rwset ? ByteView(*rwset) : ByteView())) {
    if (keys.contains(write.key)) values.emplace_back(write.key, write.value);
  }
  return values;
}

}  // namespace

void ValueIndexes::NoteUnchecked(const SetPlace& place, base::IndexBatch& batch) {
  std::string key = PlaceKey(place);
  std::string record = prefix_ + kUncheckedKind + key;
  // The check of an earlier part of the set must not delete the new record.
  if (key <= checked_to_) {
    for (Outdated& outdated : outdated_) outdated.checked.erase(record);
  }
  batch.Put(std::move(record), {});
  if (!unchecked_from_ || key < *unchecked_from_) unchecked_from_ = std::move(key);
}

std::uint64_t ValueIndexes::FirstUncheckedBlock() const {
  if (!unchecked_from_) return UINT64_MAX;
  ByteView place = *unchecked_from_;
  const auto version = TakeVersion(place);
  return version ? version->first : 0;
}

std::optional<std::vector<std::size_t>> ValueIndexes::ListOutdatedKeys() const {
  std::vector<std::size_t> fingerprints;
  std::size_t records = 0;
  for (const Outdated& outdated : outdated_) {
    records += outdated.records;
    if (records > kMaxListedOutdatedRecords) return std::nullopt;
    for (const auto& [place, keys] : outdated.keys) {
      std::ranges::transform(keys, std::back_inserter(fingerprints), ExactIndex::Fingerprint);
    }
  }
  return fingerprints;
}

Result<void> ValueIndexes::Doubt(const SetPlace& place, ByteView key, base::IndexBatch& batch) const {
  std::string entry = KeyEntryOf(prefix_, place, key);
  GRAPEVINE_ASSIGN(const auto& stored, store_->Get(entry));
  auto content = stored ? DecodeEntryContent(*stored) : std::nullopt;
  if (!content || content->mark != ValueMark::kTrusted) return {};
  content->mark = ValueMark::kDoubted;
  batch.Put(std::move(entry), EncodeEntryContent(*content));
  return {};
}

Result<void> ValueIndexes::Prune(const committer::StateView& chain, std::uint64_t oldest_reader,
                                 base::IndexBatch& batch, IndexWork& work) {
  if (catalog_.indexes.front().phase != Phase::kComplete) return {};
  std::size_t waiting = 0;
  for (const Outdated& outdated : outdated_) waiting += outdated.records;
  if (unchecked_from_ && waiting < kMaxOutdatedRecords) {
    // The sets stay unchecked while the world state is not open.
    const auto state = chain.Freeze();
    GRAPEVINE_ASSIGN(const auto& has_more, state ? FindOutdated(**state, batch) : false);
    if (has_more) work.has_more = true;
  }
  for (std::size_t deleted = 0; !outdated_.empty() && outdated_.front().height <= oldest_reader;
       outdated_.pop_front()) {
    if (waiting >= kMaxOutdatedRecords || deleted >= kRecordsOfPruningPart) work.has_more = true;
    if (deleted >= kRecordsOfPruningPart) break;
    deleted += outdated_.front().records;
    GRAPEVINE_TRY(DeleteOutdated(outdated_.front(), batch));
  }
  return {};
}

// Checks the keys of the next unchecked sets, and returns whether more can be checked at once.
Result<bool> ValueIndexes::FindOutdated(const committer::StateView& state, base::IndexBatch& batch) {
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
  std::set<std::string> seen;
  if (checked_to_.empty()) checked_to_ = VersionKey(state.height(), 0);
  query::Effort part(kBytesOfValuePart);
  bool has_more = false;
  for (const SetPlace& place : places) {
    has_more = part.is_exhausted() || outdated.records >= kRecordsOfPruningPart;
    if (has_more || place.block >= state.height()) {
      unchecked_from_ = PlaceKey(place);
      break;
    }
    GRAPEVINE_ASSIGN(const auto& rwset, store_->Get(prefix_ + kHeldKind + PlaceKey(place)));
    std::vector<ByteView> keys;
    for (const WrittenValue& write : WrittenValuesOf(rwset ? ByteView(*rwset) : ByteView())) {
      part.Spend(kBytesOfValueRecord + write.value.size());
      keys.push_back(write.key);
    }
    GRAPEVINE_TRY(CheckSet(state, place, keys, seen, outdated, batch));
    outdated.checked.insert(prefix + PlaceKey(place));
    ++outdated.records;
  }
  if (outdated.records > 0) outdated_.push_back(std::move(outdated));
  return has_more;
}

// `seen` has the keys that were compared with this state already.
Result<void> ValueIndexes::CheckSet(const committer::StateView& state, const SetPlace& place,
                                    const std::vector<ByteView>& keys, std::set<std::string>& seen, Outdated& outdated,
                                    base::IndexBatch& batch) {
  const std::string prefix = ValueEntryPrefix(prefix_, {.collection = {place.chaincode, place.collection}});
  IndexedKeys indexed;
  for (const ByteView key : keys) {
    std::string start = ValueEntryStart(prefix, key);
    if (!seen.contains(start)) indexed.emplace(std::move(start), IndexedKey{.key = key});
  }
  GRAPEVINE_TRY(FindIndexedVersions(*store_, state.height(), indexed));
  const auto place_of = [&](const state::Version& version) {
    return SetPlace{version.block, version.transaction, place.chaincode, place.collection};
  };
  const state::Version own{place.block, place.transaction};
  const bool is_in_order = PlaceKey(place) > checked_to_;
  if (is_in_order) checked_to_ = PlaceKey(place);
  bool is_valid = false;
  for (auto& [start, one] : indexed) {
    // A new key of a valid transaction is not outdated, because a set that deletes it is still to be checked.
    const bool is_new = is_valid && is_in_order && one.versions.size() == 1 && one.versions.front() == own;
    if (is_new && one.trusted.empty()) continue;
    seen.insert(start);
    const auto key_hash = crypto::Sha256(one.key);
    GRAPEVINE_ASSIGN(const auto& known,
                     state.Get(state::HashedNamespace(place.chaincode, place.collection), key_hash.view()));
    if (known && known->version == own) is_valid = true;
    // Another set may have the value if the last transaction wrote only metadata, or if its set is missing.
    Result<bool> is_decided = true;
    if (known && std::erase(one.versions, known->version) == 0) {
      is_decided = HasEntry(place_of(known->version), one.key);
    }
    if (!is_decided) return std::unexpected(is_decided.error());
    for (const auto& [version, value_hash] : one.trusted) {
      const bool is_wrong = known && known->version == version && known->value != value_hash.view();
      if (*is_decided && !is_wrong) continue;
      GRAPEVINE_TRY(Doubt(place_of(version), one.key, batch));
    }
    if (!*is_decided) continue;
    for (const state::Version& version : one.versions) outdated.keys[place_of(version)].emplace(one.key);
    if (!one.versions.empty()) outdated.key_hashes.emplace(key_hash.view());
    outdated.records += one.versions.size();
  }
  return {};
}

// The values are read again, because a deletion must not bring a key that was purged meanwhile back to the disk.
Result<void> ValueIndexes::DeleteOutdated(const Outdated& outdated, base::IndexBatch& batch) {
  for (const auto& set : outdated.keys) {
    const SetPlace& place = set.first;
    GRAPEVINE_ASSIGN(const auto& values, ReadValuesOfSet(*store_, prefix_, place, set.second));
    if (values.empty()) continue;
    std::vector<WrittenValue> writes;
    for (const auto& [key, value] : values) {
      const WrittenValue write{key, value};
      const std::string pruned = PrunedValueKey(prefix_, place, write);
      if (outdated.restored.contains(pruned)) {
        GRAPEVINE_TRY(Doubt(place, key, batch));
        continue;
      }
      batch.Put(pruned + VersionKey(place.block, place.transaction), {});
      RemoveCopy(place, key, pruned_, batch);
      writes.push_back(write);
    }
    for (ValueEntry& entry : ValueEntriesOf(prefix_, place, writes, ColumnsOf(place), 0)) {
      pruned_.Add({entry.key, entry.key + '\0'});
      ++pruned_entries_;
      batch.Delete(std::move(entry.key));
    }
    catalog_.min_height = std::max(catalog_.min_height, outdated.height);
    is_catalog_changed_ = true;
  }
  for (const std::string& record : outdated.checked) batch.Delete(record);
  return {};
}

// The newest set of a value is chosen, because it expires last.
Result<void> ValueIndexes::Restore(const SetPlace& place, const std::vector<const state::KeyWrite*>& writes,
                                   base::IndexBatch& batch) {
  std::map<SetPlace, std::set<ByteView>> key_hashes;
  for (const state::KeyWrite* write : writes) {
    const std::string pruned = PrunedValueKey(prefix_, place, write->key, write->value);
    for (Outdated& outdated : outdated_) {
      if (outdated.key_hashes.contains(write->key)) outdated.restored.insert(pruned);
    }
    if (write->is_delete || catalog_.min_height == 0) continue;
    auto scanned = store_->ScanBackward(pruned, pruned + '\xff', [&](ByteView record, ByteView) {
      record.remove_prefix(pruned.size());
      const auto version = TakeVersion(record);
      if (version) key_hashes[{version->first, version->second, place.chaincode, place.collection}].insert(write->key);
      return false;
    });
    if (!scanned) return scanned;
  }
  for (const auto& set : key_hashes) {
    GRAPEVINE_ASSIGN(const auto& rwset, store_->Get(prefix_ + kHeldKind + PlaceKey(set.first)));
    if (!rwset) continue;
    std::vector<WrittenValue> values = WrittenValuesOf(*rwset);
    std::erase_if(values,
                  [&](const WrittenValue& one) { return !set.second.contains(crypto::Sha256(one.key).view()); });
    for (ValueEntry& entry :
         ValueEntriesOf(prefix_, set.first, values, ColumnsOf(place), rwset->size(), ValueMark::kDoubted)) {
      batch.Put(std::move(entry.key), std::move(entry.value));
    }
  }
  return {};
}

IndexGarbage ValueIndexes::TakeGarbage(std::uint64_t stored_bytes) {
  if (pruned_entries_ >= std::max(kMinPrunedPerCompaction, stored_bytes / kStoredBytesPerPruned)) {
    garbage_.Add(std::exchange(pruned_, {}));
    pruned_entries_ = 0;
  }
  return std::exchange(garbage_, {});
}

}  // namespace grapevine::privatestore
