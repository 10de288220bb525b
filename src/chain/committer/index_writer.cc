#include "committer/index_writer.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "committer/index_catalog.h"
#include "ledger/varint.h"
#include "query/effort.h"
#include "query/sort_key.h"

namespace grapevine::committer {

using base::ByteView;
using base::Result;

namespace {

using IndexPhase = StoredIndex::Phase;

// Handling a key takes about as long as handling so many bytes.
constexpr std::size_t kBytesOfIndexedKey = 200;

// Makes the entries of one index.
class IndexEntries {
 public:
  IndexEntries(const StoredIndex& index, const query::Collator& collator)
      : prefix_(EntryPrefix(index)),
        fields_(query::FieldsOfStoredIndex(index.fields.columns).value_or(std::vector<query::FieldPath>())),
        collator_(collator) {}

  std::optional<std::string> SortKeyOf(const query::Document& document) const {
    return query::SortKeyOf(document, fields_, collator_);
  }

  // Replaces the entry of a key. A missing sort key means that there is no entry.
  void Replace(ByteView key, const std::optional<std::string>& removed, const std::optional<std::string>& added,
               base::IndexBatch& batch) const {
    if (removed == added) return;
    if (removed) batch.Delete((prefix_ + *removed).append(key));
    if (!added) return;
    std::string length;
    ledger::AppendVarint(length, added->size());
    batch.Put((prefix_ + *added).append(key), std::move(length));
  }

 private:
  std::string prefix_;
  std::vector<query::FieldPath> fields_;
  const query::Collator& collator_;
};

// Returns a value's sort key in each index. A parsed value can be many times as large, so only one exists at a time.
std::vector<std::optional<std::string>> SortKeysOfValue(ByteView key, ByteView value,
                                                        std::span<const IndexEntries> indexes) {
  std::vector<std::optional<std::string>> sort_keys(indexes.size());
  if (value.empty()) return sort_keys;
  const query::Document document(key, value);
  std::ranges::transform(indexes, sort_keys.begin(),
                         [&](const IndexEntries& index) { return index.SortKeyOf(document); });
  return sort_keys;
}

// Returns the last value that the blocks give to each public key of a chaincode; an empty one deletes the key.
std::map<ByteView, ByteView> LastValuesOf(std::span<const state::BlockChanges> blocks, const std::string& chaincode) {
  std::map<ByteView, ByteView> values;
  for (const state::BlockChanges& block : blocks) {
    const auto changes = block.updates.find(chaincode);
    if (changes == block.updates.end()) continue;
    for (const state::ChangedKey& change : changes->second.keys.All()) {
      values.insert_or_assign(values.end(), change.key, change.value);
    }
  }
  return values;
}

std::string DescribeIndex(const StoredIndex& index, ByteView what) {
  return fmt::format("the index of chaincode '{}' on {:.200?} {}", index.fields.chaincode,
                     fmt::to_string(fmt::join(index.fields.columns, ", ")), what);
}

// Returns whether an index that is not wanted stays, because its successors are not known or not complete.
bool AwaitsSuccessors(const StoredIndex& index, const IndexCatalog& catalog, std::span<const IndexedFields> wanted) {
  return std::ranges::any_of(wanted, [&](const IndexedFields& fields) {
    if (fields.chaincode != index.fields.chaincode) return false;
    if (fields.columns.empty()) return true;
    const auto is_complete = [&](const StoredIndex& other) {
      return other.fields == fields && other.phase == IndexPhase::kComplete;
    };
    return index.phase == IndexPhase::kComplete && query::FieldsOfStoredIndex(fields.columns) &&
           std::ranges::none_of(catalog.indexes, is_complete);
  });
}

// Marks the indexes that are of no use for removal, and adds the missing ones.
void PlanIndexes(IndexCatalog& catalog, std::span<const IndexedFields> wanted, std::vector<std::string>& news) {
  std::uint64_t free_number = 0;
  for (StoredIndex& index : catalog.indexes) {
    free_number = std::max(free_number, index.number + 1);
    const bool is_wanted =
        std::ranges::find(wanted, index.fields) != wanted.end() || AwaitsSuccessors(index, catalog, wanted);
    if (index.phase == IndexPhase::kRemoving || (is_wanted && !catalog.is_outdated)) continue;
    index.phase = IndexPhase::kRemoving;
    index.next.clear();
    news.push_back(DescribeIndex(index, is_wanted ? "is outdated" : "is removed"));
  }
  for (const IndexedFields& fields : wanted) {
    const auto serves = [&](const StoredIndex& index) {
      return index.fields == fields && index.phase != IndexPhase::kRemoving;
    };
    if (std::ranges::any_of(catalog.indexes, serves) || !query::FieldsOfStoredIndex(fields.columns)) continue;
    catalog.indexes.push_back({.number = free_number++, .fields = fields});
    news.push_back(DescribeIndex(catalog.indexes.back(), "is being built"));
  }
  catalog.is_outdated = false;
}

// Adds the entries of the next keys to `leader`, and to all indexes of its chaincode whose build is at the same key.
Result<void> BuildIndexPart(const OpenState& state, IndexCatalog& catalog, const StoredIndex& leader,
                            const query::Collator& collator, query::Effort part, base::IndexBatch& batch,
                            std::vector<std::string>& news) {
  const std::string& chaincode = leader.fields.chaincode;
  std::vector<StoredIndex*> built;
  std::vector<IndexEntries> entries;
  for (StoredIndex& index : catalog.indexes) {
    if (index.phase != IndexPhase::kBuilding || index.fields.chaincode != chaincode || index.next != leader.next)
      continue;
    built.push_back(&index);
    entries.emplace_back(index, collator);
  }
  std::string next;
  auto scanned = state.store.Scan(chaincode, leader.next, {}, [&](ByteView key, const state::StoredValue& stored) {
    const auto sort_keys = SortKeysOfValue(key, stored.value, entries);
    for (std::size_t i = 0; i < entries.size(); ++i) entries[i].Replace(key, std::nullopt, sort_keys[i], batch);
    if (part.Spend(entries.size() * (kBytesOfIndexedKey + key.size()) + stored.value.size())) return true;
    next = std::string(key) + '\0';
    return false;
  });
  if (!scanned) return scanned;
  for (StoredIndex* const index : built) {
    index->next = next;
    if (!next.empty()) continue;
    index->phase = IndexPhase::kComplete;
    news.push_back(DescribeIndex(*index, "is complete"));
  }
  return {};
}

// Deletes the next entries. `index.next` is empty afterwards if they were the last ones.
Result<void> RemoveIndexPart(const OpenState& state, StoredIndex& index, query::Effort part, base::IndexBatch& batch) {
  const std::string first = std::exchange(index.next, {});
  return state.index->ScanFrom(EntryPrefix(index), first, [&](ByteView entry, ByteView) {
    batch.Delete(std::string(entry));
    if (part.Spend(kBytesOfIndexedKey + entry.size())) return true;
    index.next = entry;
    return false;
  });
}

}  // namespace

Result<base::IndexBatch> IndexChangesOf(const OpenState& state, std::span<const state::BlockChanges> blocks) {
  const query::Collator collator;
  GRAPEVINE_ASSIGN(auto&& catalog, ReadIndexCatalog(state, collator));
  base::IndexBatch batch;
  if (blocks.empty() || catalog.indexes.empty() || catalog.is_outdated) return batch;
  std::map<std::string, std::vector<IndexEntries>> by_chaincode;
  for (const StoredIndex& index : catalog.indexes) {
    if (index.phase != IndexPhase::kRemoving) by_chaincode[index.fields.chaincode].emplace_back(index, collator);
  }
  for (const auto& [chaincode, indexes] : by_chaincode) {
    for (const auto& [key, value] : LastValuesOf(blocks, chaincode)) {
      GRAPEVINE_ASSIGN(const auto& stored, state.store.Get(chaincode, key));
      const auto before = SortKeysOfValue(key, stored ? ByteView(stored->value) : ByteView(), indexes);
      const auto after = SortKeysOfValue(key, value, indexes);
      for (std::size_t i = 0; i < indexes.size(); ++i) indexes[i].Replace(key, before[i], after[i], batch);
    }
  }
  catalog.height = blocks.back().number + 1;
  PutIndexCatalog(catalog, collator, batch);
  return batch;
}

Result<IndexProgress> UpdateIndexes(const OpenState& state, std::span<const IndexedFields> wanted,
                                    std::size_t part_bytes) {
  const query::Collator collator;
  GRAPEVINE_ASSIGN(auto&& catalog, ReadIndexCatalog(state, collator));
  GRAPEVINE_ASSIGN(catalog.height, ReadStateHeight(state));
  IndexProgress progress;
  PlanIndexes(catalog, wanted, progress.news);
  std::vector<StoredIndex>& indexes = catalog.indexes;
  base::IndexBatch batch;
  if (const auto built = std::ranges::find(indexes, IndexPhase::kBuilding, &StoredIndex::phase);
      built != indexes.end()) {
    GRAPEVINE_TRY(BuildIndexPart(state, catalog, *built, collator, query::Effort(part_bytes), batch, progress.news));
    PlanIndexes(catalog, wanted, progress.news);  // The replaced indexes can go if that was the last part.
  } else if (const auto removed = std::ranges::find(indexes, IndexPhase::kRemoving, &StoredIndex::phase);
             removed != indexes.end()) {
    GRAPEVINE_TRY(RemoveIndexPart(state, *removed, query::Effort(part_bytes), batch));
    if (removed->next.empty()) indexes.erase(removed);
  } else {
    return progress;
  }
  PutIndexCatalog(catalog, collator, batch);
  // A part that a crash loses is done again, so it needs no sync.
  GRAPEVINE_TRY(state.index->Write(batch, false));
  progress.has_more =
      std::ranges::any_of(indexes, [](const StoredIndex& index) { return index.phase != IndexPhase::kComplete; });
  return progress;
}

}  // namespace grapevine::committer
