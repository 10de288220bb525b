#include "committer/index_cursor.h"

#include "committer/index_catalog.h"
#include "ledger/varint.h"
#include "query/sort_key.h"

namespace grapevine::committer {

using base::ByteView;
using base::Result;

namespace {

Result<std::vector<StoredIndex>> ReadCompleteIndexes(const StateView& state, const std::string& chaincode) {
  if (state.frozen_state() == nullptr) return {};
  GRAPEVINE_ASSIGN(auto&& catalog, ReadIndexCatalog(*state.frozen_state(), query::Collator()));
  if (catalog.is_outdated) return {};
  std::erase_if(catalog.indexes, [&](const StoredIndex& index) {
    return index.phase != StoredIndex::Phase::kComplete || index.fields.chaincode != chaincode;
  });
  return std::move(catalog.indexes);
}

}  // namespace

Result<std::optional<IndexCursor>> IndexCursor::Open(const StateView& state, const std::string& chaincode,
                                                     const query::IndexRange& range) {
  GRAPEVINE_ASSIGN(const auto& indexes, ReadCompleteIndexes(state, chaincode));
  for (const StoredIndex& index : indexes) {
    if (index.fields.columns != range.columns) continue;
    return IndexCursor(*state.frozen_state()->index, EntryPrefix(index), range);
  }
  return std::nullopt;
}

Result<std::vector<std::vector<std::string>>> IndexCursor::ListIndexes(const StateView& state,
                                                                       const std::string& chaincode) {
  GRAPEVINE_ASSIGN(const auto& indexes, ReadCompleteIndexes(state, chaincode));
  std::vector<std::vector<std::string>> columns;
  for (const StoredIndex& index : indexes) columns.push_back(index.fields.columns);
  return columns;
}

Result<std::size_t> IndexCursor::Skip(std::size_t max) {
  for (std::size_t skipped = 0; skipped < max; ++skipped) {
    GRAPEVINE_ASSIGN(const auto& entry, Next());
    if (!entry) return skipped;
  }
  return max;
}

Result<std::optional<IndexCursor::Entry>> IndexCursor::Next() {
  if (entries_.empty() && first_ < end_) {
    GRAPEVINE_TRY(ReadEntries());
  }
  if (entries_.empty()) return std::nullopt;
  Entry entry = std::move(entries_.front());
  entries_.pop_front();
  return entry;
}

Result<void> IndexCursor::ReadEntries() {
  std::string last;  // It stays empty if the range ends.
  bool is_damaged = false;
  const auto take = [&](ByteView entry, ByteView value) {
    if (entry >= end_) return false;
    const ByteView rest = entry.substr(prefix_.size());
    const auto length = ledger::ByteReader(value).Varint();
    is_damaged = !length || *length > rest.size();
    if (is_damaged) return false;
    entries_.push_back({.key = std::string(rest.substr(*length)), .is_cut = query::IsCut(rest.substr(0, *length))});
    if (entries_.size() == kEntriesAtOnce) last = entry;
    return last.empty();
  };
  auto read = is_descending_ ? store_->ScanBackward(first_, end_, take) : store_->ScanFrom(prefix_, first_, take);
  if (is_damaged) {
    return base::Fail(base::ErrorCode::kCorrupt,
                      "an index of the world state has an entry that does not decode: run `node rebuild-dbs`");
  }
  if (last.empty()) {
    first_ = end_;
  } else if (is_descending_) {
    end_ = std::move(last);
  } else {
    first_ = last + '\0';
  }
  return read;
}

}  // namespace grapevine::committer
