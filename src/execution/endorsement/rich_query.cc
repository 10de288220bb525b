#include "endorsement/rich_query.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "follower/index_cursor.h"
#include "follower/private_cursor.h"
#include "query/advice.h"
#include "query/find.h"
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

std::size_t MemoryOfPlace(const Place& place) {
  std::size_t bytes = sizeof(Place) + place.id.size();
  for (const query::Value& value : place.values) bytes += query::MemoryOf(value);
  return bytes;
}

class RichRows final : public RowSource {
 public:
  RichRows(Simulation& simulation, RichQuery query, query::Find find, std::optional<follower::IndexCursor> index,
           std::size_t max)
      : simulation_(simulation),
        query_(std::move(query)),
        find_(std::move(find)),
        index_(std::move(index)),
        rows_ahead_(index_ ? std::clamp<std::size_t>(max, 1, kRowsAhead) : kRowsAhead),
        is_ranked_(!find_.is_by_key() && !index_),
        max_ranked_(max + find_.skip() * (max / query_.rows_at_a_time + 1)),
        next_(find_.keys().first),
        to_skip_(find_.skip()) {
    if (find_.keys().last) end_ = *find_.keys().last + '\0';
    if (find_.is_by_key() && find_.after()) next_ = std::max(next_, find_.after()->id + '\0');
    is_scanned_ = find_.keys().is_empty || (!end_.empty() && end_ <= next_);
  }

  // Makes a query of a collection read the index of its fields, or else that of its keys, if the peer has one.
  Result<void> OpenCollection(std::size_t max) {
    const auto open_index = [&](const query::IndexRange& range) {
      return simulation_.state().OpenPrivate(query_.chaincode, query_.collection, range);
    };
    auto opened = find_.index_range() ? open_index(*find_.index_range()) : nullptr;
    reads_fields_ = opened && *opened != nullptr;
    if (opened && !reads_fields_) opened = open_index({.columns = {}, .first = next_, .end = end_});
    if (!opened) return std::unexpected(opened.error());
    collection_ = std::move(*opened);
    if (reads_fields_) {
      is_ranked_ = false;
      rows_ahead_ = std::clamp<std::size_t>(max, 1, kRowsAhead);
    }
    return {};
  }

  void DescribePlan(QueryReport& report) const {
    const query::KeyRange& keys = find_.keys();
    report.index = find_.index_name();
    report.is_scan = !index_ && !reads_fields_ && !keys.is_empty && keys.first.empty() && !keys.last;
    report.missing_index = find_.missing_index();
    if (report.is_unindexed() || !report.missing_index.empty()) report.suggested_index = query::SuggestIndex(find_);
  }

  Result<bool> Prepare() override {
    // A page is one answer, whose rows may take many parts.
    while (rows_.empty() && !is_over() && !part_.is_exhausted()) {
      Result<void> done;
      if (!is_scanned_ && collection_ != nullptr) {
        done = ReadCollectionPart();
      } else if (!is_scanned_) {
        if (!query_.collection.empty() && !MayScan()) return false;
        done = index_ ? ReadIndexPart() : ScanPart();
      } else if (in_heap_ > 0) {
        SortPart();
      } else {
        done = ReadRanked();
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
    if (query_.collection.empty()) simulation_.AddRead(query_.chaincode, row.place.id, row.version);
    given_.Clear();
    given_.Bytes(1, query_.chaincode).Bytes(2, row.place.id).Bytes(3, row.value);
    last_ = std::move(row.place);
    return given_.written();
  }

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

  bool is_over() const { return is_scanned_ && ranked_taken_ == ranked_.size(); }
  bool has_room() const { return !part_.is_exhausted() && rows_.size() < rows_ahead_; }

  std::function<bool(const Place&, const Place&)> IsBefore() {
    return [this](const Place& a, const Place& b) { return find_.IsBefore(a, b, &part_); };
  }

  Result<void> Scan(const Visit& visit) const {
    const StateSnapshot& state = simulation_.state();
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
    while (has_room()) {
      const auto entry = index_->Next();
      if (!entry) return std::unexpected(entry.error());
      // An entry that is not cut comes after all that are ranked, and so do the entries behind it.
      is_scanned_ = !*entry || (ranked_.size() == max_ranked_ && !(*entry)->is_cut);
      if (is_scanned_) break;
      const std::string& key = (*entry)->key;
      if ((*entry)->is_cut && !find_.is_by_key()) is_ranked_ = true;
      const auto stored = simulation_.state().Get(query_.chaincode, key);
      if (!stored) return std::unexpected(stored.error());
      if (!*stored) {
        return Fail(ErrorCode::kCorrupt, "an index has the key '{}', and the state does not: run `node rebuild-dbs`",
                    key);
      }
      part_.Spend(kStepsOfLookUp);
      Document document(key, (*stored)->value);
      if (find_.needs_version()) document.AddVersion((*stored)->version, (*stored)->metadata);
      if (auto taken = Take(key, (*stored)->value, (*stored)->version, document); !taken) return taken;
    }
    return {};
  }

  // An index of fields is read as in ReadIndexPart.
  Result<void> ReadCollectionPart() {
    while (has_room()) {
      const auto row = collection_->Next(part_);
      if (!row) return std::unexpected(row.error());
      is_scanned_ = *row ? reads_fields_ && ranked_.size() == max_ranked_ && !(*row)->is_cut : collection_->is_over();
      if (is_scanned_ || !*row) break;
      if ((*row)->is_cut && !find_.is_by_key()) is_ranked_ = true;
      Document document((*row)->key, (*row)->value);
      if (find_.needs_version()) document.AddVersion({}, {});
      if (auto taken = Take((*row)->key, (*row)->value, {}, document); !taken) return taken;
    }
    return {};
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
    if (!place) return {};
    if (is_ranked_) return Rank(std::move(*place));
    if (!IsSkipped()) {
      rows_.push_back({.place = std::move(*place), .version = version, .value = find_.Extract(document, value)});
    }
    return {};
  }

  std::string BookmarkBehind(ByteView key, const Document& document) const {
    if (is_ranked_ || find_.skip() > 0) return {};
    const auto place = find_.is_by_key() ? Place{.id = std::string(key)} : find_.PlaceOf(key, document);
    return place ? query::WriteBookmark(*place) : std::string();
  }

  // Keeps the first ones of all that were seen; the last of them is at the front.
  Result<void> Rank(Place place) {
    const auto is_before = IsBefore();
    if (find_.after() && !is_before(*find_.after(), place)) return {};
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

  void SortPart() {
    const auto is_before = IsBefore();
    for (; in_heap_ > 0 && part_.Spend(1); --in_heap_)
      std::ranges::pop_heap(std::span(ranked_).first(in_heap_), is_before);
  }

  // Reads the values of the ranked rows only now, because there may be many.
  Result<void> ReadRanked() {
    while (ranked_taken_ < ranked_.size() && has_room()) {
      Place& place = ranked_[ranked_taken_++];
      if (IsSkipped()) continue;
      auto row = Read(place.id);
      if (!row) return std::unexpected(row.error());
      const Document document(place.id, row->value);
      part_.Spend(kStepsOfKey + row->value.size());
      find_.SpendOnCopies(document, part_);
      row->value = find_.Extract(document, row->value);
      row->place = std::move(place);
      rows_.push_back(std::move(*row));
    }
    return {};
  }

  Result<Row> Read(const std::string& key) const {
    const StateSnapshot& state = simulation_.state();
    if (query_.collection.empty()) {
      auto stored = state.Get(query_.chaincode, key);
      if (!stored) return std::unexpected(stored.error());
      if (*stored) return Row{.place = {}, .version = (*stored)->version, .value = std::move((*stored)->value)};
    } else {
      auto held = state.ReadPrivate(query_.chaincode, query_.collection, key);
      if (!held) return std::unexpected(held.error());
      if (*held) return Row{.place = {}, .version = {}, .value = std::move((*held)->value)};
    }
    return Fail(ErrorCode::kCorrupt, "the key '{}' was in the state, and is not any more", key);
  }

  bool IsSkipped() {
    if (to_skip_ > 0) {
      --to_skip_;
      return true;
    }
    if (++found_ % query_.rows_at_a_time == 0) to_skip_ = find_.skip();
    return false;
  }

  Simulation& simulation_;
  const RichQuery query_;
  const query::Find find_;
  std::optional<follower::IndexCursor> index_;           // nothing: the keys are scanned
  std::shared_ptr<follower::PrivateCursor> collection_;  // null: the query is public, or the collection is scanned
  bool reads_fields_ = false;                            // collection_ is an index of fields
  std::size_t rows_ahead_;
  bool is_ranked_;                // rows come in another order than they are read
  const std::size_t max_ranked_;  // places that are remembered
  std::string next_;              // to be looked at
  std::string end_;
  bool is_scanned_ = false;
  query::Effort part_{kStepsOfPart};  // the work since others last had their turn
  std::vector<Place> ranked_;         // a heap until all are seen, then put in order from the end
  std::size_t in_heap_ = 0;
  std::size_t ranked_bytes_ = 0;
  std::size_t ranked_taken_ = 0;
  std::deque<Row> rows_;  // found, and not given out yet
  std::uint64_t to_skip_;
  std::uint64_t found_ = 0;
  std::optional<Place> last_;  // the last row given out
  wire::FieldWriter given_;    // its encoding
};

}  // namespace

Result<std::unique_ptr<RowSource>> RichQueryOf(Simulation& simulation, const RichQuery& query, std::size_t max) {
  auto find = query::Find::Parse(query.text, query.bookmark, query.indexes);
  if (!find) return std::unexpected(find.error());
  if (!find->is_by_key() && find->skip() > kMaxSkippedRows / (max / query.rows_at_a_time + 1)) {
    return Fail(ErrorCode::kInvalid, "a query with \"sort\" cannot skip {} rows: use bookmarks", find->skip());
  }
  Result<std::optional<follower::IndexCursor>> index;
  if (query.collection.empty() && find->index_range()) {
    index = follower::IndexCursor::Open(simulation.state(), query.chaincode, *find->index_range());
    if (!index) return std::unexpected(index.error());
  }
  auto rows = std::make_unique<RichRows>(simulation, query, std::move(*find), std::move(*index), max);
  if (!query.collection.empty()) {
    if (auto opened = rows->OpenCollection(max); !opened) return std::unexpected(opened.error());
  }
  if (query.report != nullptr) rows->DescribePlan(*query.report);
  return rows;
}

}  // namespace grapevine::endorsement
