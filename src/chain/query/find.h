// A rich query, as a chaincode passes it to GetQueryResult. It is evaluated without CouchDB, but with the results that
// a Fabric peer would get from CouchDB's _find request.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "query/collator.h"
#include "query/document.h"
#include "query/effort.h"
#include "query/field.h"
#include "query/index.h"
#include "query/key_range.h"
#include "query/place.h"
#include "query/selector.h"
#include "query/value.h"

namespace grapevine::query {

struct StandIn;

// This limits the text of a query. It allows a list of about 30,000 hashes.
inline constexpr std::size_t kMaxQueryBytes = std::size_t{2} << 20;

// A range of entries in a stored index. An entry is a document's sort key followed by the document's key.
struct IndexRange {
  std::vector<std::string> columns;
  std::string first;
  std::string end;  // excluded
  bool is_descending = false;
};

// A parsed and planned query. It is a value that reads no data by itself; use it on one thread at a time.
//
// Call Parse, and then read the candidates from index_range() or else from keys(). For each document call Matches and
// PlaceOf, order the results with IsBefore, and return Extract of each. A Place is a document's position in the result
// order, and an Effort counts the work done, so that the caller can limit it.
class Find {
 public:
  // Parses and plans a query. A non-empty `bookmark` replaces the one in the query. `indexes` are those that CouchDB
  // would have. Text after the first JSON value is ignored. It fails with kInvalid and CouchDB's name for the error if
  // CouchDB would refuse the query, and with kExhausted if the query exceeds a limit.
  static base::Result<Find> Parse(base::ByteView query, base::ByteView bookmark, std::span<const Index> indexes = {});

  const Selector& selector() const { return selector_; }
  const Collator& collator() const { return collator_; }
  // Returns how many matching documents to skip, at the start and again after each bookmark.
  std::uint64_t skip() const { return skip_; }
  // These return the bookmark and the position that it encodes. Only documents after that position are results.
  const std::string& bookmark() const { return bookmark_; }
  const std::optional<Place>& after() const { return after_; }
  // Returns the range of keys to scan. Keys outside it cannot match, or CouchDB would not read them.
  const KeyRange& keys() const { return keys_; }
  // Returns the index range that contains all results after the bookmark, or nullopt if the keys must be scanned.
  const std::optional<IndexRange>& index_range() const { return index_range_; }
  // Returns the query's sort fields if none of the indexes can sort by them. CouchDB refuses such a query, unless it
  // has further indexes.
  const std::vector<std::string>& missing_index() const { return missing_index_; }
  // Returns the name of the index that CouchDB would choose. It is empty if there is none.
  const std::string& index_name() const { return index_name_; }
  // Returns whether Document::AddVersion must be called on each document first.
  bool needs_version() const { return needs_version_; }

  // Plans to read a stored index on these columns instead of the chosen one. Returns false if it may lack rows, or
  // neither narrows nor orders them.
  bool PlanStandIn(const std::vector<std::string>& columns, StandIn& plan) const;
  // Moves after() and index_range() behind a row of this query.
  void ContinueAfter(Place place);

  // Returns whether the document matches the selector, and also the filter of a partial index that is in use. The
  // errors are those of the selector.
  base::Result<bool> Matches(const Document& document, Effort& effort) const;
  // Charges `effort` for what PlaceOf and Extract would copy from the document. Call it before them.
  void SpendOnCopies(const Document& document, Effort& effort) const;

  // Returns whether the results are in the bytewise order of their keys, and so need no sorting.
  bool is_by_key() const { return is_by_key_; }
  // Returns the position of the document with this key. It is nullopt if the document is not a result, because it lacks
  // a sort field or lies outside the part of the index that CouchDB reads.
  std::optional<Place> PlaceOf(base::ByteView key, const Document& document) const;
  // Returns whether `a` comes before `b` in the results.
  bool IsBefore(const Place& a, const Place& b, Effort* effort = nullptr) const;

  // Returns what the chaincode gets: JSON with sorted members and only the requested fields, or `value` itself if that
  // is not JSON.
  std::string Extract(const Document& document, base::ByteView value) const;

 private:
  base::Result<void> ReadMembers(const Value& query, IndexWish& wish);
  base::Result<void> ReadFields(const Value& query);
  base::Result<void> ReadSkip(const Value& query);
  base::Result<void> ReadBookmarkOf(const Value& query);
  base::Result<void> Plan(const IndexWish& wish, std::span<const Index> indexes, bool allows_fallback);
  base::Result<void> UseIndex(const Index& index, const FieldRanges& ranges);
  void PlanIndexRange(const Index& index, const FieldRanges& ranges, bool sorts);
  bool MayReadIndex() const;
  IndexRange RangeOfIndex(const std::vector<std::string>& columns, std::span<const FieldPath> fields,
                          const FieldRanges& ranges) const;
  void BeginIndexRangeAfter(const Place& place);
  FieldRanges RangesOfRows() const;
  void BeginStandInAfter(const Place& place, const FieldRanges& ranges, StandIn& plan) const;

  Selector selector_;
  std::optional<Selector> filter_;  // the filter of the partial index in use
  Collator collator_;
  std::vector<FieldPath> order_;  // the sort fields; empty to sort by key
  bool has_index_ = false;
  // These are the inclusive bounds of the index's first columns, which delimit the part that is read.
  Value::Array first_values_;
  Value::Array last_values_;
  bool is_descending_ = false;
  bool is_by_key_ = true;
  std::vector<std::string> missing_index_;
  bool needs_version_ = false;
  std::uint64_t skip_ = 0;
  std::optional<std::vector<FieldPath>> fields_;
  std::string bookmark_;
  std::optional<Place> after_;
  KeyRange keys_;
  std::optional<IndexRange> index_range_;
  std::string index_name_;
};

}  // namespace grapevine::query
