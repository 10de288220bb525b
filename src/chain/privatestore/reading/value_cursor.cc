#include "privatestore/reading/value_cursor.h"

#include <algorithm>
#include <utility>

#include "base/error_cause.h"
#include "crypto/hash.h"
#include "ledger/varint.h"
#include "privatestore/reading/completeness.h"
#include "query/sort_key.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

namespace {

// Looking up a record takes about so many steps, and a set one more for so many of its bytes.
constexpr std::uint64_t kStepsOfPrivateRecord = 300;
constexpr std::uint64_t kSetBytesPerStep = 8;
// A row that needs no look-up takes about so many steps, apart from its bytes.
constexpr std::uint64_t kStepsOfCurrentRow = 30;
// Once so many consecutive rows of a range have come from one set, about so many bytes of its copies are read at once.
constexpr std::size_t kCopiesBeforeReadingAhead = 4;
constexpr std::size_t kBytesOfCopiesAhead = std::size_t{32} << 10;

}  // namespace

ValueCursor::ValueCursor(const CommittedReader& sets, const committer::StateView& state, CollectionName collection,
                         const query::IndexRange& range)
    : sets_(sets),
      state_(state),
      index_{std::move(collection), range.columns},
      hashed_namespace_(state::HashedNamespace(index_.collection.first, index_.collection.second)),
      prefix_(ValueEntryPrefix(sets.prefix_, index_)),
      is_descending_(range.is_descending),
      fields_(query::FieldsOfStoredIndex(range.columns)),
      first_(ValueEntryStart(prefix_, range.first)),
      end_(index_.is_by_key() && range.end.empty() ? prefix_ + '\xff' : ValueEntryStart(prefix_, range.end)),
      removed_(sets.removed(), index_.collection, state.height()) {
  if (fields_) collator_.emplace();
  // A range of keys is answered 100 rows at a time, so one seek serves its first answer.
  if (index_.is_by_key() && !range.end.empty()) entries_at_once_ = kMaxEntriesAtOnce;
  if (sets.heights_ != nullptr && !fields_) exact_ = sets.heights_->exact()->ViewAt(state.height());
}

Result<bool> ValueCursor::Open() {
  GRAPEVINE_ASSIGN(const auto& use, sets_.index_->Get(sets_.Key(kUseKind, CollectionKey(index_.collection))));
  if (!use) first_ = end_;  // The store has nothing of the collection.
  if (is_over()) return true;
  if (ledger::VarintField(*use, kIndexedUseField) == 0) return false;
  const auto is_usable = IsIndexUsable();
  return is_usable.value_or(false) ? ReadEntries() : is_usable;
}

Result<bool> ValueCursor::IsIndexUsable() const {
  GRAPEVINE_ASSIGN(const auto& catalog, ReadValueCatalog(*sets_.index_, sets_.prefix_));
  if (!catalog || catalog->min_height > state_.height()) return false;
  const auto& indexes = catalog->indexes;
  const auto found =
      index_.is_by_key() ? indexes.begin() : std::ranges::find(indexes, index_, &ValueCatalog::Index::name);
  return found != indexes.end() && found->phase == ValueCatalog::Phase::kComplete &&
         (!collator_ || found->sort_version == query::SortKeyVersion(*collator_));
}

// The store has no snapshots, so this returns whether the index was still usable after the entries were read.
Result<bool> ValueCursor::ReadEntries() {
  std::size_t left = std::exchange(entries_at_once_, kMaxEntriesAtOnce);
  const std::uint64_t height = state_.height();
  bool is_damaged = false;
  const auto take = [&](ByteView entry, ByteView value) {
    if (entry >= end_) return false;
    entry.remove_prefix(prefix_.size());
    auto text = TakeTextOfValueEntry(entry);
    const auto version = TakeVersion(entry);
    const auto content = DecodeEntryContent(value);
    is_damaged = !text || !version || !content || content->sort_key_bytes > text->size();
    if (is_damaged) return false;
    Candidate candidate{.sort_key = text->substr(0, content->sort_key_bytes), .key = std::move(*text)};
    candidate.key.erase(0, content->sort_key_bytes);
    if (candidates_.empty() || candidates_.back() != candidate) candidates_.push_back(std::move(candidate));
    Candidate& row = candidates_.back();
    if (content->mark != ValueMark::kNone) row.has_copy = true;
    if (version->first < height) {
      row.is_trusted = ++row.entries == 1 && content->mark == ValueMark::kTrusted;
      if (content->carries_value()) row.value = content->value;
    }
    return --left > 0;
  };
  const ByteView common(first_.begin(), std::ranges::mismatch(first_, end_).in1);
  GRAPEVINE_TRY(is_descending_ ? sets_.index_->ScanBackward(first_, end_, take)
                               : sets_.index_->ScanFrom(common, first_, take));
  if (is_damaged) return false;
  if (left == 0) candidates_.back().is_trusted = false;  // The key may have further entries.
  KeyRange passed(first_, end_);
  if (left > 0) {
    first_ = end_;
  } else if (const std::string last = candidates_.back().sort_key + candidates_.back().key; is_descending_) {
    passed.first = end_ = ValueEntryStart(prefix_, last);
  } else {
    passed.second = first_ = ValueEntryStart(prefix_, last + '\0');
  }
  GRAPEVINE_TRY(AddRemoved(passed.first, passed.second));
  return IsIndexUsable();
}

// Adds the candidates whose entries were in this range until their values were purged or expired.
Result<void> ValueCursor::AddRemoved(const std::string& first, const std::string& end) {
  GRAPEVINE_TRY(removed_.Update());
  for (; removed_seen_ < removed_.values().size(); ++removed_seen_) {
    const auto& [key, value] = removed_.values()[removed_seen_];
    if (value.empty()) continue;
    auto sort_key = fields_ ? query::SortKeyOf(query::Document(key, value), *fields_, *collator_) : std::string();
    if (!sort_key) continue;
    const Candidate candidate{.sort_key = std::move(*sort_key), .key = std::string(key)};
    removed_entries_.emplace(ValueEntryStart(prefix_, candidate.sort_key + candidate.key), candidate);
  }
  auto entry = removed_entries_.lower_bound(first);
  if (entry == removed_entries_.end() || entry->first >= end) return {};
  for (; entry != removed_entries_.end() && entry->first < end; ++entry) candidates_.push_back(entry->second);
  std::ranges::sort(candidates_, {}, [](const Candidate& one) { return one.sort_key + one.key; });
  candidates_.erase(std::ranges::unique(candidates_).begin(), candidates_.end());
  if (is_descending_) std::ranges::reverse(candidates_);
  return {};
}

Result<std::optional<ValueCursor::Row>> ValueCursor::Next(query::Effort& part) {
  while (!is_over() && !part.is_exhausted()) {
    if (candidates_.empty()) {
      GRAPEVINE_ASSIGN(const auto& is_usable, ReadEntries());
      GRAPEVINE_TRY(sets_.CheckNothingLost(index_.collection));
      if (is_usable) continue;
      return base::WithCause(
          base::ErrorCause::kRemovedIndex,
          base::Fail(base::ErrorCode::kUnavailable,
                     "an index of collection '{}' has changed during the query: try again", index_.collection.second));
    }
    Candidate candidate = std::move(candidates_.front());
    candidates_.pop_front();
    GRAPEVINE_ASSIGN(const auto& is_current, IsCurrent(candidate));
    if (is_current) {
      part.Spend(kStepsOfCurrentRow + (candidate.value.size() / kSetBytesPerStep));
      return Row{.key = std::move(candidate.key), .value = std::move(candidate.value), .is_cut = false};
    }
    GRAPEVINE_ASSIGN(auto&& value, ValueOf(candidate, part));
    if (!value) continue;
    if (fields_) {
      part.Spend(value->size());
      if (query::SortKeyOf(query::Document(candidate.key, *value), *fields_, *collator_) != candidate.sort_key)
        continue;
    }
    return Row{.key = std::move(candidate.key), .value = std::move(*value), .is_cut = query::IsCut(candidate.sort_key)};
  }
  return std::nullopt;
}

Result<std::size_t> ValueCursor::Skip(std::size_t max) {
  std::size_t skipped = 0;
  while (skipped < max && !is_over()) {
    if (candidates_.empty()) {
      GRAPEVINE_ASSIGN(const auto& is_usable, ReadEntries());
      if (!is_usable) return max;
    } else {
      candidates_.pop_front();
      ++skipped;
    }
  }
  return skipped;
}

Result<std::vector<std::vector<std::string>>> ValueCursor::ListIndexes() const {
  GRAPEVINE_ASSIGN(const auto& catalog, ReadValueCatalog(*sets_.index_, sets_.prefix_));
  std::vector<std::vector<std::string>> columns;
  if (!catalog) return columns;
  for (const ValueCatalog::Index& index : catalog->indexes) {
    if (index.name.collection == index_.collection && index.phase == ValueCatalog::Phase::kComplete) {
      columns.push_back(index.name.columns);
    }
  }
  return columns;
}

// Returns whether the candidate's value is known to be that of the world state, without a look at the key there.
Result<bool> ValueCursor::IsCurrent(const Candidate& candidate) {
  if (exact_ == nullptr || !candidate.is_trusted) return false;
  if (!has_every_change_) {
    const auto has_every_change = HasEveryChange(sets_, state_, index_.collection);
    if (!has_every_change.value_or(false)) {
      exact_ = nullptr;
      return has_every_change;
    }
    has_every_change_ = true;
  }
  return exact_->Covers(candidate.key);
}

Result<std::optional<std::string>> ValueCursor::ValueOf(const Candidate& candidate, query::Effort& part) {
  const std::string& key = candidate.key;
  part.Spend(kStepsOfPrivateRecord);
  const auto key_hash = crypto::Sha256(key);
  GRAPEVINE_ASSIGN(const auto& known, state_.Get(hashed_namespace_, key_hash.view()));
  if (!known) return std::nullopt;
  if (!candidate.value.empty() && crypto::Sha256(candidate.value).view() == known->value) return candidate.value;
  auto value = FindInSet(known->version, candidate, known->value, part);
  if (!value || *value) return value;
  // The last transaction wrote only metadata, or its set is missing.
  GRAPEVINE_ASSIGN(const auto& versions, sets_.CandidatesFor(index_.collection, key, state_.height()));
  for (auto version = versions.begin(); version != versions.end() && value && !*value; ++version) {
    value = FindInSet(*version, candidate, known->value, part);
  }
  if (!value || *value) return value;
  GRAPEVINE_TRY(sets_.CheckNothingLost(index_.collection));
  return removed_.Find(key, known->value);
}

Result<std::optional<std::string>> ValueCursor::ReadCopy(const SetPlace& place, const std::string& key) {
  if (place != copies_place_) {
    copies_place_ = place;
    copies_in_row_ = 0;
    copies_.clear();
  }
  if (fields_ || is_descending_ || ++copies_in_row_ <= kCopiesBeforeReadingAhead) {
    return ReadCopiedValue(*sets_.index_, sets_.prefix_, place, key);
  }
  while (!copies_.empty() && copies_.front().first < key) copies_.pop_front();
  if (copies_.empty()) {
    const std::string prefix = CopiesPrefix(sets_.prefix_, place);
    std::size_t bytes = 0;
    const auto read = sets_.index_->ScanFrom(prefix, prefix + key, [&](ByteView record, ByteView value) {
      copies_.emplace_back(record.substr(prefix.size()), value);
      bytes += record.size() + value.size();
      return bytes < kBytesOfCopiesAhead && copies_.size() < kCopiesBeforeReadingAhead * copies_in_row_;
    });
    if (!read) return std::unexpected(read.error());
  }
  if (copies_.empty() || copies_.front().first != key) return std::nullopt;
  return copies_.front().second;
}

Result<std::optional<std::string>> ValueCursor::FindInSet(const state::Version& version, const Candidate& candidate,
                                                          ByteView value_hash, query::Effort& part) {
  const SetPlace place{version.block, version.transaction, index_.collection.first, index_.collection.second};
  if (candidate.has_copy) {
    auto copy = ReadCopy(place, candidate.key);
    if (!copy) return copy;
    part.Spend(kStepsOfPrivateRecord + (*copy ? (*copy)->size() / kSetBytesPerStep : 0));
    if (*copy && crypto::Sha256(**copy).view() == value_hash) return copy;
  }
  if (set_version_ != version) {
    auto set = sets_.Read(place);
    part.Spend(kStepsOfPrivateRecord);
    if (!set || !*set) return set;
    set_version_ = version;
    set_ = std::move(**set);
    set_writes_ = WrittenValuesOf(set_);
    part.Spend(set_.size() / kSetBytesPerStep);
  }
  part.Spend(set_writes_.size());
  for (const WrittenValue& write : set_writes_) {
    if (write.key == candidate.key && crypto::Sha256(write.value).view() == value_hash) return std::string(write.value);
  }
  return std::nullopt;
}

}  // namespace grapevine::privatestore
