#include "endorsement/rich_query.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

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

// What is looked at before others get their turn: bytes of values, and for each of them those of the query.
constexpr std::size_t kBytesOfPart = std::size_t{1} << 20;
// Fabric's peers ask CouchDB for so many rows at a time, and each time the query's "skip" counts anew.
constexpr std::size_t kRowsOfCouchDb = 1000;
// Rows that are read ahead.
constexpr std::size_t kRowsAhead = 100;

class RichRows final : public RowSource {
 public:
  RichRows(Simulation& simulation, RichQuery query, query::Find find, std::size_t max)
      : simulation_(simulation),
        query_(std::move(query)),
        find_(std::move(find)),
        is_ranked_(!find_.is_by_key()),
        max_ranked_(max + find_.skip() * (max / kRowsOfCouchDb + 1)),
        next_(find_.keys().first),
        to_skip_(find_.skip()) {
    if (find_.keys().last) end_ = *find_.keys().last + '\0';
    if (!is_ranked_ && find_.after()) next_ = std::max(next_, find_.after()->id + '\0');
    is_scanned_ = find_.keys().is_empty || (!end_.empty() && end_ <= next_);
  }

  Result<bool> Prepare() override {
    if (!rows_.empty()) return true;
    if (!is_scanned_) {
      if (auto scanned = ScanPart(); !scanned) return std::unexpected(scanned.error());
      if (is_scanned_) std::ranges::sort_heap(ranked_, IsBefore());
    } else if (auto read = ReadRanked(); !read) {
      return std::unexpected(read.error());
    }
    return !rows_.empty() || (is_scanned_ && ranked_taken_ == ranked_.size());
  }

  Result<std::optional<std::string>> Next() override {
    if (rows_.empty()) return std::nullopt;
    Row row = std::move(rows_.front());
    rows_.pop_front();
    if (query_.collection.empty()) simulation_.AddRead(query_.chaincode, row.place.id, row.version);
    std::string content =
        wire::FieldWriter().Bytes(1, query_.chaincode).Bytes(2, row.place.id).Bytes(3, row.value).Take();
    last_ = std::move(row.place);
    return content;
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
  using Visit = std::function<bool(ByteView key, ByteView value, const state::Version& version)>;

  std::function<bool(const Place&, const Place&)> IsBefore() const {
    return [this](const Place& a, const Place& b) { return find_.IsBefore(a, b); };
  }

  Result<void> Scan(const Visit& visit) const {
    const StateSnapshot& state = simulation_.state();
    if (!query_.collection.empty()) {
      return state.ScanPrivate(query_.chaincode, query_.collection, next_, end_,
                               [&](ByteView key, ByteView value) { return visit(key, value, {}); });
    }
    return state.Scan(query_.chaincode, next_, end_, [&](ByteView key, const state::StoredValue& stored) {
      return visit(key, stored.value, stored.version);
    });
  }

  Result<void> ScanPart() {
    std::size_t bytes = 0;
    std::string next;
    Result<void> taken;
    const auto scanned = Scan([&](ByteView key, ByteView value, const state::Version& version) {
      taken = Take(key, value, version);
      bytes += value.size() + query_.text.size();
      if (taken && bytes < kBytesOfPart && rows_.size() < kRowsAhead) return true;
      next = std::string(key) + '\0';
      return false;
    });
    if (!scanned) return scanned;
    is_scanned_ = next.empty();
    next_ = std::move(next);
    return taken;
  }

  Result<void> Take(ByteView key, ByteView value, const state::Version& version) {
    const Document document(key, value);
    const auto matches = find_.selector().Matches(document.content, find_.collator());
    if (!matches) return std::unexpected(matches.error());
    if (!*matches) return {};
    auto place = find_.PlaceOf(key, document);
    if (!place) return {};
    if (is_ranked_) {
      Rank(std::move(*place));
    } else if (!IsSkipped()) {
      rows_.push_back({.place = std::move(*place), .version = version, .value = find_.Extract(document, value)});
    }
    return {};
  }

  // Keeps the first ones of all that were seen; the last of them is at the front.
  void Rank(Place place) {
    if (find_.after() && !find_.IsBefore(*find_.after(), place)) return;
    if (ranked_.size() == max_ranked_) {
      if (!find_.IsBefore(place, ranked_.front())) return;
      std::ranges::pop_heap(ranked_, IsBefore());
      ranked_.pop_back();
    }
    ranked_.push_back(std::move(place));
    std::ranges::push_heap(ranked_, IsBefore());
  }

  // Reads the values of the ranked rows only now, because there may be many.
  Result<void> ReadRanked() {
    std::size_t bytes = 0;
    while (ranked_taken_ < ranked_.size() && rows_.size() < kRowsAhead && bytes < kBytesOfPart) {
      Place& place = ranked_[ranked_taken_++];
      if (IsSkipped()) continue;
      auto row = Read(place.id);
      if (!row) return std::unexpected(row.error());
      bytes += row->value.size();
      row->value = find_.Extract(Document(place.id, row->value), row->value);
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
    if (++found_ % kRowsOfCouchDb == 0) to_skip_ = find_.skip();
    return false;
  }

  Simulation& simulation_;
  const RichQuery query_;
  const query::Find find_;
  const bool is_ranked_;          // rows come in another order than they are read
  const std::size_t max_ranked_;  // places that are remembered
  std::string next_;              // to be looked at
  std::string end_;
  bool is_scanned_ = false;
  std::vector<Place> ranked_;  // a heap until all are seen, then in order
  std::size_t ranked_taken_ = 0;
  std::deque<Row> rows_;  // found, and not given out yet
  std::uint64_t to_skip_;
  std::uint64_t found_ = 0;
  std::optional<Place> last_;  // the last row given out
};

}  // namespace

Result<std::unique_ptr<RowSource>> RichQueryOf(Simulation& simulation, const RichQuery& query, std::size_t max) {
  auto find = query::Find::Parse(query.text, query.bookmark, query.indexes);
  if (!find) return std::unexpected(find.error());
  if (!find->is_by_key() && find->skip() > kMaxSkippedRows / (max / kRowsOfCouchDb + 1)) {
    return Fail(ErrorCode::kInvalid, "a query with \"sort\" cannot skip {} rows: use bookmarks", find->skip());
  }
  return std::make_unique<RichRows>(simulation, query, std::move(*find), max);
}

}  // namespace grapevine::endorsement
