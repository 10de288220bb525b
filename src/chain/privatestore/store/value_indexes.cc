// This file builds, updates and removes the indexes. value_pruning.cc deletes their outdated entries.
#include "privatestore/store/value_indexes.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>

#include "crypto/hash.h"
#include "privatestore/store/value_entries.h"
#include "query/effort.h"
#include "query/sort_key.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

constexpr std::uint64_t kValuePartsPerReport = 1000;

std::string DescribeValueIndex(const IndexedCollection& name, ByteView what) {
  if (name.is_by_key()) return fmt::format("the index of private keys {}", what);
  return fmt::format("the index of collection '{}' of chaincode '{}' on {:.200?} {}", name.collection.second,
                     name.collection.first, fmt::to_string(fmt::join(name.columns, ", ")), what);
}

// Returns whether an index that is not wanted stays, because its successors are not known or not complete.
bool AwaitsSuccessors(const ValueCatalog::Index& index, const ValueCatalog& catalog,
                      const std::vector<IndexedCollection>& wanted) {
  return std::ranges::any_of(wanted, [&](const IndexedCollection& name) {
    if (name == IndexedCollection{.collection = {index.name.collection.first, ""}}) return true;
    if (name.collection != index.name.collection || index.phase != ValueCatalog::Phase::kComplete) return false;
    const auto successor = std::ranges::find(catalog.indexes, name, &ValueCatalog::Index::name);
    return successor != catalog.indexes.end() && successor->phase != ValueCatalog::Phase::kComplete;
  });
}

// Closes at least half of the gaps: those whose two ends have the most leading bytes in common.
void CloseNarrowGaps(std::map<std::string, std::string>& ranges) {
  const auto common_bytes = [](auto range) {
    return std::ranges::mismatch(range->second, std::next(range)->first).in1 - range->second.begin();
  };
  std::vector<std::ptrdiff_t> gaps;
  for (auto range = ranges.begin(); std::next(range) != ranges.end(); ++range) gaps.push_back(common_bytes(range));
  const auto median = gaps.begin() + std::ssize(gaps) / 2;
  std::ranges::nth_element(gaps, median);
  for (auto range = ranges.begin(); std::next(range) != ranges.end();) {
    if (common_bytes(range) < *median) {
      ++range;
    } else {
      range->second = std::move(ranges.extract(std::next(range)).mapped());
    }
  }
}

}  // namespace

void IndexGarbage::Add(KeyRange keys) {
  auto next = ranges.upper_bound(keys.first);
  if (next != ranges.begin() && std::prev(next)->second >= keys.first) keys.first = (--next)->first;
  for (; next != ranges.end() && next->first <= keys.second; next = ranges.erase(next)) {
    if (next->second > keys.second) keys.second = std::move(next->second);
  }
  ranges.insert(next, std::move(keys));
  if (ranges.size() > kMaxRanges) CloseNarrowGaps(ranges);
}

void IndexGarbage::Add(const IndexGarbage& other) {
  for (const auto& [first, end] : other.ranges) Add({first, end});
}

Result<void> ValueIndexes::Load(bool has_sets) {
  *this = ValueIndexes(*store_, prefix_);
  GRAPEVINE_ASSIGN(const auto& stored, ReadValueCatalog(*store_, prefix_));
  catalog_ = stored.value_or(ValueCatalog{.indexes = {{.phase = Phase::kComplete}}});
  is_catalog_changed_ = !stored;
  if (!stored && has_sets) Rebuild();
  if (!has_sets) unchecked_from_.reset();
  for (ValueCatalog::Index& index : catalog_.indexes) {
    if (index.name.is_by_key() || index.name == CopiesIndex()) continue;
    if (index.sort_version == query::SortKeyVersion(query::Collator())) continue;
    index.phase = Phase::kRemoving;
    is_catalog_changed_ = true;
  }
  return {};
}

// The old entries go first, because they may name keys that were purged without the indexes.
void ValueIndexes::Rebuild() {
  catalog_ = {.indexes = {{.phase = Phase::kRemoving}}};
  is_catalog_changed_ = true;
  removed_to_.clear();
  outdated_.clear();
  unchecked_from_ = "";
}

void ValueIndexes::PutCatalog(base::IndexBatch& batch) {
  if (std::exchange(is_catalog_changed_, false)) batch.Put(prefix_ + kCatalogKind, EncodeValueCatalog(catalog_));
}

void ValueIndexes::NoteGarbageEverywhere() {
  const std::string prefix = prefix_ + kEntryKind;
  garbage_.Add({prefix, prefix + '\xff'});
}

std::vector<std::vector<std::string>> ValueIndexes::ColumnsOf(const SetPlace& place) const {
  std::vector<std::vector<std::string>> columns;
  for (const ValueCatalog::Index& index : catalog_.indexes) {
    const bool covers =
        index.name.is_by_key() || index.name.collection == CollectionName(place.chaincode, place.collection);
    if (covers && index.phase != Phase::kRemoving) columns.push_back(index.name.columns);
  }
  return columns;
}

std::optional<ValueCatalog::Phase> ValueIndexes::PhaseOfCopies() const {
  if (catalog_.indexes.front().phase == Phase::kRemoving) return Phase::kRemoving;
  const auto copies = std::ranges::find(catalog_.indexes, CopiesIndex(), &ValueCatalog::Index::name);
  return copies == catalog_.indexes.end() ? std::nullopt : std::optional(copies->phase);
}

void ValueIndexes::AddCopies(const SetPlace& place, ByteView rwset, base::IndexBatch& batch) {
  std::vector<WrittenValue> writes = WrittenValuesOf(rwset);
  std::erase_if(writes, [&](const WrittenValue& write) {
    return write.value.size() <= kMaxCarriedBytes || !IsWorthCopying(write.value, rwset.size());
  });
  if (writes.empty() || PhaseOfCopies() == Phase::kRemoving) return;
  if (!PhaseOfCopies()) {
    catalog_.indexes.push_back({.name = CopiesIndex(), .phase = Phase::kComplete});
    is_catalog_changed_ = true;
  }
  const std::string prefix = CopiesPrefix(prefix_, place);
  for (const auto& [key, value] : writes) batch.Put(prefix + std::string(key), std::string(value));
}

// The set's present size does not tell whether the value has a copy, because purges may have made it smaller.
void ValueIndexes::RemoveCopy(const SetPlace& place, ByteView key, IndexGarbage& garbage,
                              base::IndexBatch& batch) const {
  if (!PhaseOfCopies()) return;
  std::string copy = CopiesPrefix(prefix_, place).append(key);
  garbage.Add({copy, copy + '\0'});
  batch.Delete(std::move(copy));
}

void ValueIndexes::Add(const SetPlace& place, ByteView rwset, base::IndexBatch& batch) {
  AddEntries(place, rwset, /*carries_values=*/true, batch);
  AddCopies(place, rwset, batch);
}

void ValueIndexes::AddEntries(const SetPlace& place, ByteView rwset, bool carries_values, base::IndexBatch& batch) {
  const ValueMark carried = carries_values ? ValueMark::kTrusted : ValueMark::kNone;
  for (ValueEntry& entry :
       ValueEntriesOf(prefix_, place, WrittenValuesOf(rwset), ColumnsOf(place), rwset.size(), carried)) {
    batch.Put(std::move(entry.key), std::move(entry.value));
  }
  NoteUnchecked(place, batch);
}

void ValueIndexes::Remove(const SetPlace& place, ByteView rwset, const KeyTest& goes, base::IndexBatch& batch) {
  std::vector<WrittenValue> writes = WrittenValuesOf(rwset);
  std::erase_if(writes, [&](const WrittenValue& write) { return goes && !goes(crypto::Sha256(write.key).view()); });
  auto columns = ColumnsOf(place);
  if (columns.empty()) columns.emplace_back();  // An index by key that is being removed still has private keys.
  for (ValueEntry& entry : ValueEntriesOf(prefix_, place, writes, columns, 0)) {
    garbage_.Add({entry.key, entry.key + '\0'});
    batch.Delete(std::move(entry.key));
  }
  for (const WrittenValue& write : writes) RemoveCopy(place, write.key, garbage_, batch);
  for (const WrittenValue& write : writes) {
    if (place.block >= catalog_.min_height) break;  // Nothing of this set was pruned.
    batch.Delete(PrunedValueKey(prefix_, place, write) + VersionKey(place.block, place.transaction));
  }
  if (!goes) batch.Delete(prefix_ + kUncheckedKind + PlaceKey(place));
}

void ValueIndexes::Plan(const std::vector<IndexedCollection>& wanted,
                        const std::function<bool(const CollectionName&)>& has_sets, IndexWork& work) {
  std::vector<ValueCatalog::Index>& indexes = catalog_.indexes;
  if (indexes.front().phase != Phase::kComplete) return;
  for (const IndexedCollection& name : wanted) {
    const bool is_known = std::ranges::find(indexes, name, &ValueCatalog::Index::name) != indexes.end();
    if (is_known || !query::FieldsOfStoredIndex(name.columns)) continue;
    indexes.push_back({.name = name,
                       .phase = has_sets(name.collection) ? Phase::kBuilding : Phase::kComplete,
                       .sort_version = query::SortKeyVersion(query::Collator())});
    is_catalog_changed_ = true;
  }
  for (ValueCatalog::Index& index : std::span(indexes).subspan(1)) {
    if (index.phase == Phase::kRemoving || std::ranges::find(wanted, index.name) != wanted.end()) continue;
    if (index.name == CopiesIndex() || AwaitsSuccessors(index, catalog_, wanted)) continue;
    index.phase = Phase::kRemoving;
    is_catalog_changed_ = true;
    removed_to_.clear();
    work.news.push_back(DescribeValueIndex(index.name, "is removed"));
  }
}

Result<void> ValueIndexes::Continue(base::IndexBatch& batch, IndexWork& work) {
  std::vector<ValueCatalog::Index>& indexes = catalog_.indexes;
  auto index = std::ranges::find(indexes, Phase::kRemoving, &ValueCatalog::Index::phase);
  if (index == indexes.end()) index = std::ranges::find(indexes, Phase::kBuilding, &ValueCatalog::Index::phase);
  if (index == indexes.end()) return {};
  work.has_more = true;
  is_catalog_changed_ = true;
  if (index->phase == Phase::kBuilding) return BuildPart(*index, batch, work);
  GRAPEVINE_ASSIGN(const auto& is_removed, RemovePart(index->name, batch, work));
  if (is_removed) indexes.erase(index);
  if (indexes.empty()) indexes.emplace_back();
  return {};
}

// Returns whether that was the last part.
Result<bool> ValueIndexes::RemovePart(const IndexedCollection& name, base::IndexBatch& batch, IndexWork& work) {
  const std::string prefix = name.is_by_key() ? prefix_ + kEntryKind : ValueEntryPrefix(prefix_, name);
  query::Effort part(kBytesOfValuePart);
  const auto scanned = store_->ScanFrom(prefix, std::exchange(removed_to_, {}), [&](ByteView entry, ByteView value) {
    batch.Delete(std::string(entry));
    if (!part.Spend(kBytesOfValueRecord + entry.size() + value.size())) removed_to_ = entry;
    return removed_to_.empty();
  });
  if (!scanned) return std::unexpected(scanned.error());
  if (!removed_to_.empty()) return false;
  garbage_.Add({prefix, prefix + '\xff'});
  work.has_removed = true;
  return true;
}

// Adds the entries of the next sets to all indexes whose build is at the same place as that of `leader`. The index by
// key is built before there are others.
Result<void> ValueIndexes::BuildPart(const ValueCatalog::Index& leader, base::IndexBatch& batch, IndexWork& work) {
  std::vector<ValueCatalog::Index*> built;
  std::map<CollectionName, std::vector<std::vector<std::string>>> columns;
  for (ValueCatalog::Index& index : catalog_.indexes) {
    if (index.phase != Phase::kBuilding || index.next != leader.next) continue;
    built.push_back(&index);
    columns[index.name.collection].push_back(index.name.columns);
  }
  const auto report = [&](ByteView what) {
    for (const ValueCatalog::Index* index : built) work.news.push_back(DescribeValueIndex(index->name, what));
  };
  const std::string prefix = prefix_ + kHeldKind;
  std::vector<std::pair<SetPlace, std::string>> sets;
  query::Effort part(kBytesOfValuePart);
  std::string next;
  bool reports = parts_built_++ % kValuePartsPerReport == 0;
  auto scanned = store_->ScanFrom(prefix, prefix + leader.next, [&](ByteView key, ByteView rwset) {
    key.remove_prefix(prefix.size());
    if (!part.Spend(kBytesOfValueRecord + rwset.size())) next = std::string(key) + '\0';
    auto place = TakePlace(key);
    if (place && std::exchange(reports, false)) report(fmt::format("is being built, now at block {}", place->block));
    if (place && (leader.name.is_by_key() || columns.contains({place->chaincode, place->collection}))) {
      sets.emplace_back(std::move(*place), rwset);
    }
    return next.empty();
  });
  if (!scanned) return scanned;
  for (const auto& [place, rwset] : sets) {
    if (leader.name.is_by_key()) {
      // Copying the values of a whole store could fill the disk.
      AddEntries(place, rwset, /*carries_values=*/false, batch);
    } else if (auto done = IndexSet(columns.at({place.chaincode, place.collection}), place, rwset, batch); !done) {
      return done;
    }
  }
  for (ValueCatalog::Index* const index : built) index->next = next;
  if (!next.empty()) return {};
  for (ValueCatalog::Index* const index : built) index->phase = Phase::kComplete;
  parts_built_ = 0;
  report("is complete");
  return {};
}

// An index of fields leaves out the values that were pruned from the index by key.
Result<void> ValueIndexes::IndexSet(const std::vector<std::vector<std::string>>& columns, const SetPlace& place,
                                    ByteView rwset, base::IndexBatch& batch) {
  std::vector<WrittenValue> writes;
  for (const WrittenValue& write : WrittenValuesOf(rwset)) {
    GRAPEVINE_ASSIGN(const auto& is_kept, HasEntry(place, write.key));
    if (is_kept) writes.push_back(write);
  }
  for (ValueEntry& entry : ValueEntriesOf(prefix_, place, writes, columns, rwset.size())) {
    batch.Put(std::move(entry.key), std::move(entry.value));
  }
  return {};
}

Result<bool> ValueIndexes::HasEntry(const SetPlace& place, ByteView key) const {
  GRAPEVINE_ASSIGN(const auto& entry, store_->Get(KeyEntryOf(prefix_, place, key)));
  return entry.has_value();
}

}  // namespace grapevine::privatestore
