// Queries of one chaincode whose rows it fetches in several answers. Internal to the library.
//
// How far a range is read is part of what all endorsers sign: rows are taken one ahead, a hundred to an answer, and up
// to a limit (docs/protocol/endorsement.md#range-queries). A query that would lack rows fails instead of ending.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "endorsement/simulation.h"
#include "peer/chaincode_shim.pb.h"
#include "state/block_step.h"
#include "wire/field_writer.h"

namespace grapevine::endorsement {

// Gives rows one after the other.
class RowSource {
 public:
  virtual ~RowSource() = default;
  // Does a part of the work that the next row needs. False: there is more of it, for a job of its own, so that those of
  // others begin in between.
  virtual base::Result<bool> Prepare() { return true; }
  // Returns the next row as the chaincode gets it, or nothing after the last one. Prepare must be called first. The row
  // is valid until the next call of any function here.
  virtual base::Result<std::optional<base::ByteView>> Next() = 0;
  // Returns whether there is another row, without recording it. Prepare must be called first, and Next not afterwards.
  virtual base::Result<bool> HasMore() {
    GRAPEVINE_ASSIGN(const auto& row, Next());
    return row.has_value();
  }
  // Returns whether Next can be called so often without the disk, and at no cost beyond copying the rows.
  virtual bool HasInMemory(std::size_t /*rows*/) const { return false; }
  // Where the next page begins; empty if there is no further row.
  virtual base::Result<std::string> Bookmark() { return std::string(); }
  // Returns whether the rows are those of a collection.
  virtual bool IsPrivate() const { return false; }
  // Returns whether the next Prepare or Next reads a whole collection, because it has no index.
  bool is_about_to_scan() const { return is_about_to_scan_; }

 protected:
  // Prepare calls this before each such scan, and returns false if this does. So the scan gets a job of its own.
  bool MayScan() {
    is_about_to_scan_ = !is_about_to_scan_;
    return !is_about_to_scan_;
  }

 private:
  bool is_about_to_scan_ = false;
};

// Rows of the public state that the simulation records. With `page_size` no more rows are read than the page needs.
std::unique_ptr<RowSource> RangeOf(Simulation& simulation, state::StateDatabase database, const std::string& chaincode,
                                   const std::string& start, const std::string& end, std::int32_t page_size = 0);
// What is here of a collection.
std::unique_ptr<RowSource> PrivateRangeOf(const committer::StateView& state, state::StateDatabase database,
                                          const std::string& chaincode, const std::string& collection,
                                          const std::string& start, const std::string& end, std::size_t max);
// What became of a key, newest first. Unless `accepts_short` is set, reading behind the oldest change fails with the
// cause kShortHistory if the chaincode is older than the snapshot from which the peer joined.
std::unique_ptr<RowSource> HistoryOf(const committer::StateView& state, const std::string& chaincode,
                                     const std::string& key, std::size_t max, bool accepts_short);

// A serialised protos.QueryResponse. Nothing: a part of the work for it is done, and StateQueries::Continue does the
// next.
using QueryAnswer = std::optional<std::string>;

// Returns the error for an answer that has passed `max_bytes` while it was put together.
std::unexpected<base::Error> AnswerTooLarge(std::size_t max_bytes);

// One thread at a time.
class StateQueries {
 public:
  // A query with more than `total_limit` rows fails with the cause kQueryLimit: a page at once, and any other query
  // when the chaincode asks for the further rows. A query also fails as soon as the rows of one answer pass
  // `max_answer_bytes`. If a query of a collection fails with kUnavailable, the cause is kPrivateQuery.
  StateQueries(std::size_t total_limit, std::size_t max_answer_bytes)
      : total_limit_(total_limit), max_answer_bytes_(max_answer_bytes) {}

  base::Result<QueryAnswer> Open(std::unique_ptr<RowSource> rows);
  // `size` rows at most, if it is above 0; with a bookmark for the next page.
  base::Result<QueryAnswer> OpenPage(std::unique_ptr<RowSource> rows, std::int32_t size);
  base::Result<QueryAnswer> Next(const std::string& id);
  // Returns whether Next would only copy rows that were read ahead.
  bool HasNextInMemory(const std::string& id) const;
  // Goes on with the last call, which had no answer yet.
  base::Result<QueryAnswer> Continue() { return Answer(current_); }
  // Returns whether Continue would read a whole collection.
  bool IsAboutToScan() const {
    const auto query = queries_.find(current_);
    return query != queries_.end() && query->second.rows->is_about_to_scan();
  }
  // Returns the size that the answer has so far, if Continue is to complete it.
  std::size_t UnfinishedBytes() const {
    const auto query = queries_.find(current_);
    return query == queries_.end() ? 0 : query->second.bytes;
  }
  void CloseAll() { queries_.clear(); }
  // No error if there is no such query.
  std::string Close(const std::string& id);

  // Returns how many rows a source must be able to give. The row behind the limit shows that there are too many.
  std::size_t RowsNeeded(std::int32_t page_size = 0) const {
    return FitsLimit(page_size) ? static_cast<std::size_t>(page_size) : total_limit_ + 1;
  }

 private:
  static constexpr std::size_t kRowsOfAnswer = 100;

  struct Query {
    std::unique_ptr<RowSource> rows;
    std::size_t limit = 0;
    bool is_page = false;
    bool has_own_limit = false;  // The chaincode has asked for `limit` rows.
    std::size_t taken = 0;
    wire::FieldWriter answer{};            // the next protos.QueryResponse, so far with its rows only
    std::size_t count = 0;                 // their number
    std::size_t bytes = 0;                 // their size
    std::optional<std::string> ahead{};    // the first row of the answer after it
    std::optional<base::Error> failure{};  // The next request gets this error.

    void Add(base::ByteView row);
  };
  bool FitsLimit(std::int32_t page_size) const { return page_size > 0 && std::cmp_less_equal(page_size, total_limit_); }
  base::Result<QueryAnswer> Add(Query query);
  base::Result<QueryAnswer> Answer(const std::string& id);
  // Rows for the next answer. True: there are enough, or all.
  base::Result<bool> Fill(Query& query) const;
  // Fails if a row follows those of the limit. False: looking for it takes another job.
  base::Result<bool> CheckLimit(Query& query) const;
  // Builds the last answer of a query.
  static base::Result<QueryAnswer> LastAnswer(const std::string& id, Query query);

  const std::size_t total_limit_;
  const std::size_t max_answer_bytes_;
  std::uint64_t last_id_ = 0;
  std::string current_;  // the query that is being answered
  std::map<std::string, Query> queries_;
};

}  // namespace grapevine::endorsement
