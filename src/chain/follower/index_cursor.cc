#include "follower/index_cursor.h"

#include "follower/index_catalog.h"
#include "ledger/varint.h"
#include "query/sort_key.h"

namespace grapevine::follower {

using base::ByteView;
using base::Result;

Result<std::optional<IndexCursor>> IndexCursor::Open(const JudgedState& state, const std::string& chaincode,
                                                     const query::IndexRange& range) {
  const OpenState* const frozen = state.frozen_state();
  if (frozen == nullptr) return std::nullopt;
  const auto catalog = ReadIndexCatalog(*frozen, query::Collator());
  if (!catalog) return std::unexpected(catalog.error());
  if (catalog->is_outdated) return std::nullopt;
  for (const StoredIndex& index : catalog->indexes) {
    if (index.phase == StoredIndex::Phase::kComplete && index.fields.chaincode == chaincode &&
        index.fields.columns == range.columns) {
      return IndexCursor(*frozen->index, EntryPrefix(index), range);
    }
  }
  return std::nullopt;
}

Result<std::optional<IndexCursor::Entry>> IndexCursor::Next() {
  if (entries_.empty() && first_ < end_) {
    if (auto read = ReadEntries(); !read) return std::unexpected(read.error());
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

}  // namespace grapevine::follower
