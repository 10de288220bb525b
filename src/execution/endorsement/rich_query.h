// Queries by what values say, as Fabric's peers answer them with CouchDB (docs/develop/rich-queries.md). Internal to
// the library.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "endorsement/simulation.h"
#include "endorsement/state_queries.h"
#include "query/index.h"

namespace grapevine::endorsement {

// Passed over at most by a query that sorts, since it remembers what comes before its rows.
inline constexpr std::size_t kMaxSkippedRows = 1'000'000;

// The memory of what such a query remembers: the keys of its rows, and the values by which it sorts them.
inline constexpr std::size_t kMaxSortedBytes = std::size_t{256} << 20;
// The steps that a query may take on one document (query::Effort): about a second of work.
inline constexpr std::uint64_t kMaxStepsOfDocument = 50'000'000;

// Says how a rich query is answered, for warnings and for the query's author.
struct QueryReport {
  // RichQueryOf sets these, and they do not change afterwards.
  std::string index;                       // the name of the chosen index; empty if there is none
  bool is_scan = false;                    // Neither an index nor a range of keys narrows what is read.
  std::vector<std::string> missing_index;  // the sort fields, if no index can sort by them
  std::string suggested_index;             // a definition; empty if an index was chosen, or none would help

  // Workers raise this while the query runs, and any thread may read it.
  std::atomic<std::uint64_t> documents_read = 0;

  // Tells whether CouchDB would answer the query, but warn that it has no index.
  bool is_unindexed() const { return is_scan && index.empty() && missing_index.empty(); }
};

struct RichQuery {
  std::string chaincode;
  std::string collection;  // empty: the public state, where rows are recorded as keys that were read
  std::string text;        // what the chaincode asks
  std::string bookmark;    // where the page begins, unless it is empty
  // The indexes of the chaincode's package. They decide the order of the rows. Used within the call only.
  std::span<const query::Index> indexes = {};
  std::size_t max_sorted_bytes = kMaxSortedBytes;
  std::shared_ptr<QueryReport> report = nullptr;  // optional
  // Whenever Prepare returns false, this optional text is a bookmark behind the last document that was read. It is
  // empty if the query cannot be resumed there, because it sorts or skips rows. It must outlive the rows.
  std::string* resumption = nullptr;
  bool skips = true;  // If false, the query's "skip" is ignored.
};

// `max` rows at most. The state is read in parts: a range of the index that the query uses, or of one that can stand in
// for it, and otherwise all keys, unless the query names a range of them. The rows are the same either way.
base::Result<std::unique_ptr<RowSource>> RichQueryOf(Simulation& simulation, const RichQuery& query, std::size_t max);

}  // namespace grapevine::endorsement
