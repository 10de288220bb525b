#include "endorsement/rich_query.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/error_cause.h"
#include "committer/index_cursor.h"
#include "committer/private_cursor.h"
#include "query/advice.h"
#include "query/find.h"
#include "query/sort_key.h"
#include "query/stand_in.h"
#include "wire/field_writer.h"

namespace grapevine::endorsement {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;
using query::Document;
using query::Place;

namespace {

// The steps after which others get their turn: some milliseconds. Each byte of a value that is read counts as one.
constexpr std::uint64_t kStepsOfPart = 500'000;
// Finding a key takes about as long as so many steps.
constexpr std::uint64_t kStepsOfKey = 100;
// Looking up a key that an index names takes about so many more.
constexpr std::uint64_t kStepsOfLookUp = 300;
// Rows that are read ahead.
constexpr std::size_t kRowsAhead = 100;
// A query of a collection turns to another index at most this many times, if the one that it reads is removed.
constexpr int kMaxChangesOfIndex = 2;

// The state must outlive it. If it has no cursor, the query scans.
struct QuerySource {
  std::optional<committer::IndexCursor> index{};
  std::shared_ptr<committer::PrivateCursor> collection{};
  bool reads_fields = false;  // The cursor reads an index of fields, and not a collection's keys.
  std::optional<query::StandIn> stand_in{};
};

// The result has no cursor if the index is not complete.
Result<QuerySource> OpenIndexRange(const committer::StateView& state, const RichQuery& query,
                                   const query::IndexRange& range) {
  QuerySource source;
  if (!query.collection.empty()) {
    GRAPEVINE_ASSIGN(source.collection, state.OpenPrivate(query.chaincode, query.collection, range));
  } else if (!range.columns.empty()) {
    GRAPEVINE_ASSIGN(source.index, committer::IndexCursor::Open(state, query.chaincode, range));
  }
  source.reads_fields = !range.columns.empty() && (source.index || source.collection);
  return source;
}

Result<QuerySource> OpenStandIn(const committer::StateView& state, const RichQuery& query, const query::Find& find,
                                const QuerySource& keys, std::size_t max_rows) {
  Result<std::vector<std::vector<std::string>>> stored;
  if (query.collection.empty()) stored = committer::IndexCursor::ListIndexes(state, query.chaincode);
  if (keys.collection != nullptr) stored = keys.collection->ListIndexes();
  if (!stored) return std::unexpected(stored.error());
  // If the package's indexes do not serve the query, only one of another package stands in.
  if (!find.index_range()) {
    for (const query::Index& index : query.indexes) std::erase(*stored, index.columns);
  }
  const auto count = [&](const query::IndexRange& range, std::size_t max) -> Result<std::size_t> {
    GRAPEVINE_ASSIGN(auto&& source, OpenIndexRange(state, query, range));
    if (!source.reads_fields) return max;
    return source.index ? source.index->Skip(max) : source.collection->Skip(max);
  };
  GRAPEVINE_ASSIGN(auto&& plan, query::ChooseStandIn(find, *stored, max_rows, count));
  if (!plan) return QuerySource();
  auto source = OpenIndexRange(state, query, plan->range);
  if (source) source->stand_in = std::move(plan);
  return source;
}

// Opens what a rich query reads: its own index, another one that stands in for it, or the keys.
// `keys` is the range without columns that a scan would read. It blocks on the disk, and fails if the stores do.
Result<QuerySource> OpenQuerySource(const committer::StateView& state, const RichQuery& query, const query::Find& find,
                                    const query::IndexRange& keys, std::size_t max_rows) {
  const auto open_own = [&]() -> Result<QuerySource> {
    return find.index_range() ? OpenIndexRange(state, query, *find.index_range()) : QuerySource();
  };
  if (auto own = open_own(); !own || own->reads_fields) return own;
  auto by_key = OpenIndexRange(state, query, keys);
  if (!by_key) return by_key;
  if (auto other = OpenStandIn(state, query, find, *by_key, max_rows); !other || other->reads_fields) return other;
  // The private store has no snapshots, so the query's own index may just have replaced the stand-in.
  if (auto own = open_own(); !own || own->reads_fields) return own;
  return by_key;
}

std::size_t MemoryOfPlace(const Place& place) {
  std::size_t bytes = sizeof(Place) + place.id.size();
  for (const query::Value& value : place.values) bytes += query::MemoryOf(value);
  return bytes;
}

class RichRows final : public RowSource {
 public:
  RichRows(Simulation& simulation, RichQuery query, query::Find find, std::size_t max)
      : simulation_(simulation),
        query_(std::move(query)),
        find_(std::move(find)),
        max_(max),
        max_ranked_(max + skip()),
        to_skip_(skip()) {}

  // Opens the best source of the rows behind find_.after(). Call it first.
  Result<void> Open() {
    next_ = find_.keys().first;
    if (find_.keys().last) end_ = *find_.keys().last + '\0';
    if (find_.is_by_key() && find_.after()) next_ = std::max(next_, find_.after()->id + '\0');
    is_scanned_ = find_.keys().is_empty || (!end_.empty() && end_ <= next_);
    auto source =
        OpenQuerySource(simulation_.state(), query_, find_, {.columns = {}, .first = next_, .end = end_}, max_);
    query_.indexes = {};  // They are only borrowed during RichQueryOf.
    if (!source) return std::unexpected(source.error());
    source_ = std::move(*source);
    is_ranked_ = source_.reads_fields ? has_groups() : !find_.is_by_key();
    rows_ahead_ = source_.reads_fields ? std::clamp<std::size_t>(max_, 1, kRowsAhead) : kRowsAhead;
    return {};
  }

  void DescribePlan(QueryReport& report) const {
    const query::KeyRange& keys = find_.keys();
    report.index = find_.index_name();
    report.is_scan = !source_.reads_fields && !keys.is_empty && keys.first.empty() && !keys.last;
    report.missing_index = find_.missing_index();
    if (report.is_unindexed() || !report.missing_index.empty()) report.suggested_index = query::SuggestIndex(find_);
  }

  Result<bool> Prepare() override {
    // A page is one answer, whose rows may take many parts.
    while (rows_.empty() && !is_over() && !part_.is_exhausted()) {
      Result<void> done;
      if (is_reading() && source_.collection != nullptr) {
        done = ReadCollectionPart();
      } else if (is_reading()) {
        if (!query_.collection.empty() && !MayScan()) return false;
        done = source_.index ? ReadIndexPart() : ScanPart();
      } else if (in_heap_ > 0) {
        SortPart();
      } else {
        done = ranked_taken_ < ranked_.size() ? ReadRanked() : BeginNextGroup();
      }
      if (!done) return std::unexpected(done.error());
    }
    if (!rows_.empty() || is_over()) return true;
    part_ = query::Effort(kStepsOfPart);
    return false;
  }

  Result<std::optional<ByteView>> Next() override {
    if (rows_.empty()) return std::nullopt;
    Row row = std::move(rows_.front());
    rows_.pop_front();
    if (query_.collection.empty()) GRAPEVINE_TRY(simulation_.AddRead(query_.chaincode, row.place.id, row.version));
    given_.Clear();
    given_.Bytes(1, query_.chaincode).Bytes(2, row.place.id).Bytes(3, row.value);
    last_ = std::move(row.place);
    return given_.written();
  }

  Result<bool> HasMore() override { return !rows_.empty(); }
  bool IsPrivate() const override { return !query_.collection.empty(); }

  Result<std::string> Bookmark() override {
    if (last_) return query::WriteBookmark(*last_);
    if (find_.keys().is_empty) return std::string();
    return find_.bookmark().empty() ? "nil" : find_.bookmark();  // CouchDB's text
  }

 private:
  struct Row {
    Place place;
    state::Version version;
    std::string value;
  };
  using Visit = std::function<bool(ByteView key, ByteView value, const state::Version& version, ByteView metadata)>;

  // A private key's newest value may arrive, or its previous one expire, between ranking a row and reading it.
  struct Ranked : Place {
    std::size_t private_hash = 0;
  };
  std::size_t HashIfPrivate(ByteView value) const {
    return query_.collection.empty() ? 0 : std::hash<ByteView>()(value);
  }

  std::uint64_t skip() const { return query_.skips ? find_.skip() : 0; }
  bool is_over() const { return is_scanned_ && ranked_taken_ == ranked_.size(); }
  bool has_room() const { return !part_.is_exhausted() && rows_.size() < rows_ahead_; }
  bool is_reading() const { return !is_scanned_ && !is_group_over_; }
  bool has_groups() const { return source_.stand_in && source_.stand_in->order != query::StandIn::Order::kSame; }
  // An entry that is not cut comes after all that are ranked, and so do the entries behind it.
  bool IsBehindAllRows(bool is_cut) const {
    return source_.reads_fields && !has_groups() && ranked_.size() == max_ranked_ && !is_cut;
  }

  std::function<bool(const Place&, const Place&)> IsBefore() {
    return [this](const Place& a, const Place& b) {
      return find_.is_by_key() ? a.id < b.id : find_.IsBefore(a, b, &part_);
    };
  }

  Result<void> Scan(const Visit& visit) const {
    const committer::StateView& state = simulation_.state();
    if (!query_.collection.empty()) {
      return state.ScanPrivate(query_.chaincode, query_.collection, next_, end_,
                               [&](ByteView key, ByteView value) { return visit(key, value, {}, {}); });
    }
    return state.Scan(query_.chaincode, next_, end_, [&](ByteView key, const state::StoredValue& stored) {
      return visit(key, stored.value, stored.version, stored.metadata);
    });
  }

  Result<void> ScanPart() {
    std::string next;
    Result<void> taken;
    const auto scanned = Scan([&](ByteView key, ByteView value, const state::Version& version, ByteView metadata) {
      Document document(key, value);
      if (find_.needs_version()) document.AddVersion(version, metadata);
      taken = Take(key, value, version, document);
      if (taken && has_room()) return true;
      next = std::string(key) + '\0';
      return false;
    });
    if (!scanned) return scanned;
    is_scanned_ = next.empty();
    next_ = std::move(next);
    return taken;
  }

  // The index has the order of the rows up to its first entry that is cut. All rows from there on are ranked.
  Result<void> ReadIndexPart() {
    while (has_room() && is_reading()) {
      GRAPEVINE_ASSIGN(const auto& entry, source_.index->Next());
      is_scanned_ = !entry || IsBehindAllRows(entry->is_cut);
      if (is_scanned_) break;
      const std::string& key = entry->key;
      if (entry->is_cut && !find_.is_by_key()) is_ranked_ = true;
      GRAPEVINE_ASSIGN(const auto& stored, simulation_.state().Get(query_.chaincode, key));
      if (!stored) {
        return Fail(ErrorCode::kCorrupt, "an index has the key '{}', and the state does not: run `node rebuild-dbs`",
                    key);
      }
      part_.Spend(kStepsOfLookUp);
      Document document(key, stored->value);
      if (find_.needs_version()) document.AddVersion(stored->version, stored->metadata);
      GRAPEVINE_TRY(Take(key, stored->value, stored->version, document));
    }
    return {};
  }

  // An index of fields is read as in ReadIndexPart.
  Result<void> ReadCollectionPart() {
    while (has_room() && is_reading()) {
      const auto row = source_.collection->Next(part_);
      if (!row) return ChangeIndex(row.error());
      is_scanned_ = *row ? IsBehindAllRows((*row)->is_cut) : source_.collection->is_over();
      if (is_scanned_ || !*row) break;
      if ((*row)->is_cut && !find_.is_by_key()) is_ranked_ = true;
      Document document((*row)->key, (*row)->value);
      if (find_.needs_version()) document.AddVersion({}, {});
      GRAPEVINE_TRY(Take((*row)->key, (*row)->value, {}, document));
    }
    return {};
  }

  // The private store has no snapshots, so an upgrade can remove an index while a query reads it.
  Result<void> ChangeIndex(const base::Error& error) {
    if (error.cause != base::ErrorCause::kRemovedIndex || !source_.reads_fields ||
        ++changes_of_index_ > kMaxChangesOfIndex) {
      return std::unexpected(error);
    }
    if (last_found_) find_.ContinueAfter(*last_found_);
    ClearRanked();
    return Open();
  }

  Result<void> Take(ByteView key, ByteView value, const state::Version& version, const Document& document) {
    query::Effort effort(kMaxStepsOfDocument);
    const auto matches = find_.Matches(document, effort);
    if (matches.value_or(false)) find_.SpendOnCopies(document, effort);
    if (effort.is_exhausted()) {
      return Fail(ErrorCode::kExhausted,
                  "the query takes more than {} steps on one document, or too much memory for a regular expression: "
                  "give it fewer conditions or fields, or simpler regular expressions",
                  kMaxStepsOfDocument);
    }
    part_.Spend(kStepsOfKey + value.size() + effort.spent());
    if (!matches) return std::unexpected(matches.error());
    if (query_.report != nullptr) query_.report->documents_read.fetch_add(1, std::memory_order_relaxed);
    if (query_.resumption != nullptr) *query_.resumption = part_.is_exhausted() ? BookmarkBehind(key, document) : "";
    auto place = *matches ? find_.PlaceOf(key, document) : std::nullopt;
    if (place && (is_ranked_ || source_.stand_in) && find_.after() && !IsBefore()(*find_.after(), *place))
      place.reset();
    if (has_groups()) {
      auto group = query::SortKeyOf(document, source_.stand_in->group_fields, find_.collator());
      is_group_over_ = group != group_;
      group_ = std::move(group);
      if (is_group_over_ && place) first_of_group_ = Ranked{*std::exchange(place, std::nullopt), HashIfPrivate(value)};
    }
    if (!place) return {};
    if (is_ranked_) return Rank({std::move(*place), HashIfPrivate(value)});
    if (!IsSkipped(*place)) {
      rows_.push_back({.place = std::move(*place), .version = version, .value = find_.Extract(document, value)});
    }
    return {};
  }

  std::string BookmarkBehind(ByteView key, const Document& document) const {
    if (is_ranked_ || skip() > 0) return {};
    // A document of a stand-in that does not match may lie anywhere in the order of the rows.
    if (source_.stand_in && !find_.is_by_key()) return {};
    const auto place = find_.is_by_key() ? Place{.id = std::string(key)} : find_.PlaceOf(key, document);
    return place ? query::WriteBookmark(*place) : std::string();
  }

  // Keeps the first ones of all that were seen; the last of them is at the front.
  Result<void> Rank(Ranked place) {
    const auto is_before = IsBefore();
    if (ranked_.size() == max_ranked_) {
      if (!is_before(place, ranked_.front())) return {};
      std::ranges::pop_heap(ranked_, is_before);
      ranked_bytes_ -= MemoryOfPlace(ranked_.back());
      ranked_.pop_back();
    }
    ranked_bytes_ += MemoryOfPlace(place);
    if (ranked_bytes_ > query_.max_sorted_bytes) {
      return Fail(ErrorCode::kExhausted,
                  "sorting the rows takes more than {} bytes of memory: ask for pages, or sort by smaller fields",
                  query_.max_sorted_bytes);
    }
    ranked_.push_back(std::move(place));
    std::ranges::push_heap(ranked_, is_before);
    in_heap_ = ranked_.size();
    return {};
  }

  void ClearRanked() {
    ranked_.clear();
    in_heap_ = ranked_bytes_ = ranked_taken_ = 0;
  }

  Result<void> BeginNextGroup() {
    ClearRanked();
    is_group_over_ = false;
    return first_of_group_ ? Rank(*std::exchange(first_of_group_, std::nullopt)) : Result<void>();
  }

  void SortPart() {
    const auto is_before = IsBefore();
    for (; in_heap_ > 0 && part_.Spend(1); --in_heap_)
      std::ranges::pop_heap(std::span(ranked_).first(in_heap_), is_before);
  }

  // Reads the values of the ranked rows only now, because there may be many.
  Result<void> ReadRanked() {
    while (ranked_taken_ < ranked_.size() && has_room()) {
      Ranked& ranked = ranked_[ranked_taken_++];
      Place& place = ranked;
      if (IsSkipped(place)) continue;
      GRAPEVINE_ASSIGN(auto&& row, query_.collection.empty() ? Read(place.id) : ReadPrivate(ranked));
      const Document document(place.id, row.value);
      part_.Spend(kStepsOfKey + row.value.size());
      find_.SpendOnCopies(document, part_);
      row.value = find_.Extract(document, row.value);
      row.place = std::move(place);
      rows_.push_back(std::move(row));
    }
    return {};
  }

  Result<Row> Read(const std::string& key) const {
    GRAPEVINE_ASSIGN(auto&& stored, simulation_.state().Get(query_.chaincode, key));
    if (stored) return Row{.place = {}, .version = stored->version, .value = std::move(stored->value)};
    return Fail(ErrorCode::kCorrupt, "the key '{}' was in the state, and is not any more", key);
  }

  Result<Row> ReadPrivate(const Ranked& row) const {
    const committer::StateView& state = simulation_.state();
    GRAPEVINE_ASSIGN(auto&& held, state.ReadPrivate(query_.chaincode, query_.collection, row.id));
    std::string value = held ? std::move(held->value) : std::string();
    // Only a scan passes over the values of invalid transactions when the newest value is missing.
    if (HashIfPrivate(value) != row.private_hash) {
      const auto scanned =
          state.ScanPrivate(query_.chaincode, query_.collection, row.id, row.id + '\0', [&](ByteView, ByteView found) {
            value = found;
            return false;
          });
      if (!scanned) return std::unexpected(scanned.error());
    }
    if (HashIfPrivate(value) == row.private_hash) return Row{.place = {}, .version = {}, .value = std::move(value)};
    return Fail(ErrorCode::kUnavailable, "private data of collection '{}' has changed during the query: try again",
                query_.collection);
  }

  bool IsSkipped(const Place& place) {
    if (source_.collection != nullptr) last_found_ = place;
    if (to_skip_ == 0) return false;
    --to_skip_;
    return true;
  }

  Simulation& simulation_;
  RichQuery query_;
  query::Find find_;
  const std::size_t max_;
  QuerySource source_;
  int changes_of_index_ = 0;
  std::optional<Place> last_found_;  // The query goes on behind this row if it changes its index.
  std::size_t rows_ahead_ = kRowsAhead;
  bool is_ranked_ = false;        // rows come in another order than they are read
  const std::size_t max_ranked_;  // places that are remembered
  std::string next_;              // to be looked at
  std::string end_;
  bool is_scanned_ = false;
  query::Effort part_{kStepsOfPart};  // the work since others last had their turn
  std::vector<Ranked> ranked_;        // a heap until all are seen, then put in order from the end
  std::size_t in_heap_ = 0;
  std::size_t ranked_bytes_ = 0;
  std::size_t ranked_taken_ = 0;
  // A stand-in's rows are ranked group by group. The first one of a group waits until the previous group is given out.
  std::optional<std::string> group_;
  bool is_group_over_ = false;
  std::optional<Ranked> first_of_group_;
  std::deque<Row> rows_;  // found, and not given out yet
  std::uint64_t to_skip_;
  std::optional<Place> last_;  // the last row given out
  wire::FieldWriter given_;    // its encoding
};

}  // namespace

Result<std::unique_ptr<RowSource>> RichQueryOf(Simulation& simulation, const RichQuery& query, std::size_t max) {
  GRAPEVINE_ASSIGN(auto&& find, query::Find::Parse(query.text, query.bookmark, query.indexes));
  if (!find.is_by_key() && find.skip() > kMaxSkippedRows) {
    return Fail(ErrorCode::kInvalid, "a query with \"sort\" cannot skip {} rows: use bookmarks", find.skip());
  }
  auto rows = std::make_unique<RichRows>(simulation, query, std::move(find), max);
  GRAPEVINE_TRY(rows->Open());
  if (query.report != nullptr) rows->DescribePlan(*query.report);
  return rows;
}

}  // namespace grapevine::endorsement
