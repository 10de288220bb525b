#include "endorsement/state_queries.h"

#include <algorithm>
#include <deque>
#include <span>
#include <utility>
#include <vector>

#include "base/error_cause.h"
#include "chaincode/definition.h"
#include "committer/private_cursor.h"
#include "endorsement/refused_query.h"
#include "ledger/varint.h"
#include "query/find.h"
#include "query/value.h"
#include "validation/chaincode_definitions.h"
#include "wire/field_writer.h"

namespace grapevine::endorsement {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;
using state::StateDatabase;
using wire::FieldWriter;

namespace {

// Rows that are read from the disk at a time: those of an answer, and the one ahead.
constexpr std::size_t kRowsReadAtOnce = 101;
// A range that the chaincode keeps reading is read further ahead, up to these bounds. Each reading costs a worker's job
// and a seek in every level of the database.
constexpr std::size_t kMaxRowsReadAhead = 400;
constexpr std::size_t kMaxBytesReadAhead = std::size_t{256} << 10;
// Fewer rows are read once they have so many bytes. Each reading of a collection without an index looks at all of its
// keys, so it takes more.
constexpr std::size_t kBytesReadAtOnce = std::size_t{4} << 20;
constexpr std::size_t kPrivateBytesReadAtOnce = std::size_t{16} << 20;
// A larger buffer is freed after its rows, because an open range would keep it beside the small rows that follow.
constexpr std::size_t kMaxReusedBytes = std::size_t{1} << 20;
// A range of a collection lets other jobs begin, and can be cancelled, after so many steps: some milliseconds.
constexpr std::uint64_t kStepsOfRangePart = 500'000;
// An answer grows by so much in one job, so that its call can be granted the memory step by step.
constexpr std::size_t kBytesOfAnswerPart = std::size_t{1} << 20;
// The most that an open query sets aside for its next answer.
constexpr std::size_t kMaxReservedBytes = std::size_t{64} << 10;

// Appends a row as a query of Fabric's peers gives it: CouchDB keeps what JSON says, not its bytes.
void AppendRow(FieldWriter& out, StateDatabase database, ByteView name_space, ByteView key, ByteView value) {
  out.Bytes(1, name_space).Bytes(2, key);
  if (database == StateDatabase::kCouchDb) {
    out.Bytes(3, query::Rewrite(value));
  } else {
    out.Bytes(3, value);
  }
}

class PublicRange final : public RowSource {
 public:
  PublicRange(Simulation& simulation, StateDatabase database, std::string chaincode, std::string start, std::string end,
              std::size_t max_rows_at_once)
      : simulation_(simulation),
        database_(database),
        max_rows_at_once_(max_rows_at_once),
        record_(simulation.records_reads() ? &simulation.OpenRange(chaincode, start, end) : nullptr),
        chaincode_(std::move(chaincode)),
        next_(std::move(start)),
        end_(std::move(end)) {}

  Result<std::optional<ByteView>> Next() override {
    GRAPEVINE_TRY(simulation_.CheckSize());
    if (rows_left() == 0) {
      GRAPEVINE_TRY(Read());
    }
    if (rows_left() == 0) {
      if (record_ != nullptr) record_->Exhaust(end_);
      return std::nullopt;
    }
    const StoredRow& row = rows_[given_++];
    if (record_ != nullptr) record_->Add(KeyOf(row), row.version);
    return BytesOf(row);
  }

  Result<bool> HasMore() override {
    GRAPEVINE_TRY(Read());
    return rows_left() > 0;
  }

  // Rows that are recorded have to be hashed.
  bool HasInMemory(std::size_t rows) const override { return record_ == nullptr && (is_over_ || rows_left() >= rows); }

  Result<std::string> Bookmark() override {
    GRAPEVINE_TRY(Read());
    if (rows_left() > 0) return std::string(KeyOf(rows_[given_]));
    if (database_ != StateDatabase::kCouchDb) return std::string();
    // A Fabric peer says that there is no further row by the end of the range, escaped as it has sent it to CouchDB.
    const std::string quoted = query::Write(query::Value{end_});
    return quoted.substr(1, quoted.size() - 2);
  }

 private:
  struct StoredRow {
    state::Version version;
    std::size_t begin = 0;  // in `encoded_`
    std::size_t end = 0;
  };

  std::size_t rows_left() const { return rows_.size() - given_; }
  ByteView BytesOf(const StoredRow& row) const { return encoded_.written().substr(row.begin, row.end - row.begin); }
  ByteView KeyOf(const StoredRow& row) const { return ledger::BytesField(BytesOf(row), 2); }

  // The second reading is for two answers, and each later one for four.
  std::size_t NextWanted() const { return wanted_ == kRowsReadAtOnce ? kMaxRowsReadAhead / 2 : kMaxRowsReadAhead; }

  Result<void> Read() {
    if (rows_left() > 0 || is_over_) return {};
    const std::size_t wanted = std::min(max_rows_at_once_, std::exchange(wanted_, NextWanted()));
    const std::size_t expected_bytes = rows_.empty() ? 0 : (encoded_.written().size() / rows_.size() + 1) * wanted;
    if (encoded_.written().size() > kMaxReusedBytes) encoded_.Take();
    encoded_.Clear();
    encoded_.Reserve(std::min(expected_bytes, kMaxBytesReadAhead));
    rows_.clear();
    given_ = 0;
    const auto has_room = [&] {
      const std::size_t max_bytes = rows_.size() < kRowsReadAtOnce ? kBytesReadAtOnce : kMaxBytesReadAhead;
      return rows_.size() < wanted && encoded_.written().size() < max_bytes;
    };
    const committer::StateView& state = simulation_.state();
    const auto scanned = state.Scan(chaincode_, next_, end_, [&](ByteView key, const state::StoredValue& value) {
      const std::size_t begin = encoded_.written().size();
      AppendRow(encoded_, database_, chaincode_, key, value.value);
      rows_.push_back({value.version, begin, encoded_.written().size()});
      return has_room();
    });
    if (!scanned) return scanned;
    is_over_ = has_room();
    if (!rows_.empty()) next_ = std::string(KeyOf(rows_.back())) + '\0';
    return {};
  }

  Simulation& simulation_;
  const StateDatabase database_;
  const std::size_t max_rows_at_once_;
  RangeRecord* const record_;  // null if reads are not recorded
  const std::string chaincode_;
  std::string next_;
  const std::string end_;
  std::vector<StoredRow> rows_;           // of the last reading
  std::size_t given_ = 0;                 // how many of them were given out
  FieldWriter encoded_;                   // their bytes, one after the other
  std::size_t wanted_ = kRowsReadAtOnce;  // the rows for the next reading
  bool is_over_ = false;                  // there are no others
};

class PrivateRange final : public RowSource {
 public:
  PrivateRange(const committer::StateView& state, StateDatabase database, std::string chaincode, std::string collection,
               std::string start, std::string end, std::size_t max)
      : state_(state),
        database_(database),
        chaincode_(std::move(chaincode)),
        collection_(std::move(collection)),
        next_(std::move(start)),
        end_(std::move(end)),
        max_(max) {}

  bool IsPrivate() const override { return true; }

  Result<bool> Prepare() override {
    if (!std::exchange(is_opened_, true)) {
      GRAPEVINE_ASSIGN(index_,
                       state_.OpenPrivate(chaincode_, collection_, {.columns = {}, .first = next_, .end = end_}));
    }
    if (!rows_.empty()) return true;
    if (index_ == nullptr) return is_over_ || MayScan();
    GRAPEVINE_ASSIGN(const auto& row, index_->Next(part_));
    if (row) Add(row->key, row->value);
    if (row || index_->is_over()) return true;
    part_ = query::Effort(kStepsOfRangePart);
    return false;
  }

  Result<std::optional<ByteView>> Next() override {
    if (index_ == nullptr && rows_.empty() && !is_over_) {
      std::size_t bytes = 0;
      std::string last;
      const auto scanned = state_.ScanPrivate(chaincode_, collection_, next_, end_, [&](ByteView key, ByteView value) {
        bytes += Add(key, value);
        last = key;
        return rows_.size() < max_ && bytes < kPrivateBytesReadAtOnce;
      });
      if (!scanned) return std::unexpected(scanned.error());
      is_over_ = bytes < kPrivateBytesReadAtOnce;
      next_ = last + '\0';
    }
    if (rows_.empty()) return std::nullopt;
    given_ = std::move(rows_.front());
    rows_.pop_front();
    return given_;
  }

 private:
  // Returns the size of the row.
  std::size_t Add(ByteView key, ByteView value) {
    FieldWriter row;
    AppendRow(row, database_, chaincode_, key, value);
    return rows_.emplace_back(row.Take()).size();
  }

  const committer::StateView& state_;
  const StateDatabase database_;
  const std::string chaincode_;
  const std::string collection_;
  std::string next_;
  const std::string end_;
  const std::size_t max_;
  bool is_opened_ = false;
  std::shared_ptr<committer::PrivateCursor> index_;  // null: the collection is scanned
  query::Effort part_{kStepsOfRangePart};
  bool is_over_ = false;
  std::deque<std::string> rows_;
  std::string given_;  // the row that Next has returned
};

// A snapshot forgets deleted keys, so any key of a chaincode that it defines may have earlier changes. The key that
// lists a definition is written only by the first one, and that of `lscc` by each upgrade.
Result<void> CheckHasWholeHistory(const committer::StateView& state, const std::string& name) {
  if (state.first_block() == 0) return {};
  GRAPEVINE_ASSIGN(const auto& legacy, state.Get(validation::kLegacyNamespace, name));
  GRAPEVINE_ASSIGN(const auto& listed,
                   state.Get(validation::kLifecycleNamespace, std::string(chaincode::kDefinitionPrefix) + name));
  if (!legacy && listed && listed->version.block >= state.first_block()) return {};
  return base::WithCause(base::ErrorCause::kShortHistory,
                         Fail(ErrorCode::kNotFound,
                              "this peer has joined from a snapshot, and lacks the history before block {}: ask a peer "
                              "that has all blocks, or set grapevine.acceptShortHistories",
                              state.first_block()));
}

class History final : public RowSource {
 public:
  History(const committer::StateView& state, std::string chaincode, std::string key, std::size_t max,
          bool accepts_short)
      : state_(state),
        chaincode_(std::move(chaincode)),
        key_(std::move(key)),
        max_(max),
        accepts_short_(accepts_short) {}

  Result<std::optional<ByteView>> Next() override {
    if (rows_.empty() && read_ == listed_ && listed_ < max_) {
      // Each list begins at the newest version, so doubling it keeps the work in proportion to the rows.
      listed_ = std::min(max_, std::max(kRowsReadAtOnce, 2 * listed_));
      GRAPEVINE_ASSIGN(versions_, state_.VersionsOf(chaincode_, key_, listed_));
    }
    if (rows_.empty()) {
      const auto some = std::span(versions_).subspan(read_).first(std::min(versions_.size() - read_, kRowsReadAtOnce));
      GRAPEVINE_ASSIGN(const auto& changes, state_.ReadChanges(chaincode_, key_, some, kBytesReadAtOnce));
      for (const validation::KeyChange& change : changes) rows_.push_back(Describe(change));
      read_ += changes.size();
    }
    if (rows_.empty() && !accepts_short_) {
      GRAPEVINE_TRY(CheckHasWholeHistory(state_, chaincode_));
    }
    if (rows_.empty()) return std::nullopt;
    given_ = std::move(rows_.front());
    rows_.pop_front();
    return given_;
  }

 private:
  // queryresult.KeyModification.
  static std::string Describe(const validation::KeyChange& change) {
    FieldWriter row;
    row.Bytes(1, change.transaction_id).Bytes(2, change.value.value_or(""));
    if (change.seconds) {
      row.Element(3, FieldWriter()
                         .Integer(1, static_cast<std::uint64_t>(*change.seconds))
                         .Integer(2, static_cast<std::uint64_t>(std::int64_t{change.nanoseconds}))
                         .Take());
    }
    return row.Integer(4, change.value ? 0 : 1).Take();
  }

  const committer::StateView& state_;
  const std::string chaincode_;
  const std::string key_;
  const std::size_t max_;
  const bool accepts_short_;
  std::size_t listed_ = 0;  // how many versions were asked for
  std::vector<state::Version> versions_;
  std::size_t read_ = 0;  // how many of them were read
  std::deque<std::string> rows_;
  std::string given_;  // the row that Next has returned
};

}  // namespace

std::unique_ptr<RowSource> RangeOf(Simulation& simulation, StateDatabase database, const std::string& chaincode,
                                   const std::string& start, const std::string& end, std::int32_t page_size) {
  // The row behind a page is its bookmark.
  const std::size_t rows =
      page_size > 0 ? std::min(static_cast<std::size_t>(page_size) + 1, kRowsReadAtOnce) : kMaxRowsReadAhead;
  return std::make_unique<PublicRange>(simulation, database, chaincode, start, end, rows);
}

std::unique_ptr<RowSource> PrivateRangeOf(const committer::StateView& state, StateDatabase database,
                                          const std::string& chaincode, const std::string& collection,
                                          const std::string& start, const std::string& end, std::size_t max) {
  return std::make_unique<PrivateRange>(state, database, chaincode, collection, start, end, max);
}

std::unique_ptr<RowSource> HistoryOf(const committer::StateView& state, const std::string& chaincode,
                                     const std::string& key, std::size_t max, bool accepts_short) {
  return std::make_unique<History>(state, chaincode, key, max, accepts_short);
}

// ---- Answers

std::unexpected<base::Error> AnswerTooLarge(std::size_t max_bytes) {
  return Fail(ErrorCode::kExhausted,
              "the answer has more than the {} bytes that chaincodes take: ask for smaller pages or fewer keys",
              max_bytes);
}

Result<QueryAnswer> StateQueries::Open(std::unique_ptr<RowSource> rows) {
  return Add({.rows = std::move(rows), .limit = total_limit_});
}

Result<QueryAnswer> StateQueries::OpenPage(std::unique_ptr<RowSource> rows, std::int32_t size) {
  const std::size_t limit = std::min(total_limit_, RowsNeeded(size));
  return Add({.rows = std::move(rows), .limit = limit, .is_page = true, .has_own_limit = FitsLimit(size)});
}

Result<QueryAnswer> StateQueries::Add(Query query) {
  const std::string id = std::to_string(++last_id_);
  queries_.emplace(id, std::move(query));
  return Answer(id);
}

Result<QueryAnswer> StateQueries::Next(const std::string& id) {
  if (queries_.contains(id)) return Answer(id);
  return Fail(ErrorCode::kNotFound, "query iterator not found");
}

bool StateQueries::HasNextInMemory(const std::string& id) const {
  const auto found = queries_.find(id);
  return found != queries_.end() && !found->second.failure && found->second.rows->HasInMemory(kRowsOfAnswer);
}

std::string StateQueries::Close(const std::string& id) {
  queries_.erase(id);
  protos::QueryResponse response;
  response.set_id(id);
  return response.SerializeAsString();
}

Result<QueryAnswer> StateQueries::Answer(const std::string& id) {
  current_ = id;
  Query& query = queries_.at(id);
  Result<bool> filled = query.failure ? std::unexpected(*query.failure) : Fill(query);
  // A chaincode that stops within the rows so far misses none, so only a request for further rows fails.
  if (!filled && RefusalOf(filled.error()) != QueryRefusal::kNone && !query.is_page && query.count > 0) {
    query.failure = filled.error();
    query.count = 0;
    return std::exchange(query.answer, {}).Integer(2, 1).Bytes(3, id).Take();
  }
  if (!filled) {
    if (query.rows->IsPrivate() && filled.error().code == ErrorCode::kUnavailable)
      filled.error().cause = base::ErrorCause::kPrivateQuery;
    queries_.erase(id);
    return std::unexpected(filled.error());
  }
  if (!*filled) return std::nullopt;
  if (!query.ahead) return LastAnswer(id, std::move(queries_.extract(id).mapped()));
  std::string answer = std::exchange(query.answer, {}).Integer(2, 1).Bytes(3, id).Take();
  query.count = 0;
  query.bytes = 0;
  query.answer.Reserve(std::min(answer.size() + answer.size() / 8, kMaxReservedBytes));
  query.Add(*std::exchange(query.ahead, std::nullopt));
  return answer;
}

void StateQueries::Query::Add(ByteView row) {
  ++count;
  bytes += row.size();
  answer.Header(1, row.empty() ? 0 : wire::ElementSize(1, row.size())).Bytes(1, row);
}

Result<bool> StateQueries::Fill(Query& query) const {
  const std::size_t pause_at = query.rows->HasInMemory(kRowsOfAnswer) ? SIZE_MAX : query.bytes + kBytesOfAnswerPart;
  while (query.taken < query.limit && !query.ahead) {
    if (query.bytes >= pause_at) return false;
    const auto is_prepared = query.rows->Prepare();
    if (!is_prepared || !*is_prepared) return is_prepared;
    GRAPEVINE_ASSIGN(const auto& row, query.rows->Next());
    if (!row) return true;
    ++query.taken;
    if (!query.is_page && query.count == kRowsOfAnswer) {
      query.ahead.emplace(*row);
    } else if (query.bytes + row->size() > max_answer_bytes_) {
      return AnswerTooLarge(max_answer_bytes_);
    } else {
      query.Add(*row);
    }
  }
  return query.ahead || query.has_own_limit ? true : CheckLimit(query);
}

Result<bool> StateQueries::CheckLimit(Query& query) const {
  const auto is_prepared = query.rows->Prepare();
  if (!is_prepared || !*is_prepared) return is_prepared;
  GRAPEVINE_ASSIGN(const auto& has_more, query.rows->HasMore());
  if (!has_more) return true;
  return base::WithCause(base::ErrorCause::kQueryLimit,
                         Fail(ErrorCode::kExhausted,
                              "the query has more than the {} rows of ledger.state.totalQueryLimit: read fewer rows at "
                              "a time, or raise that limit on all endorsers",
                              total_limit_));
}

Result<QueryAnswer> StateQueries::LastAnswer(const std::string& id, Query query) {
  query.answer.Bytes(3, id);
  if (query.is_page) {
    GRAPEVINE_ASSIGN(auto&& bookmark, query.rows->Bookmark());
    protos::QueryResponseMetadata metadata;
    metadata.set_fetched_records_count(static_cast<std::int32_t>(query.taken));
    metadata.set_bookmark(std::move(bookmark));
    query.answer.Bytes(4, metadata.SerializeAsString());
  }
  return query.answer.Take();
}

}  // namespace grapevine::endorsement
