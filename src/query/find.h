// A whole query, as a chaincode passes it to GetQueryResult: CouchDB's request _find, and what a Fabric peer makes of
// it.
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

// The longest text of a query: some 30,000 hashes in a list.
inline constexpr std::size_t kMaxQueryBytes = std::size_t{2} << 20;

// A part of a stored index. An entry of the index is the sort key of a document, followed by the document's key.
struct IndexRange {
  std::vector<std::string> columns;
  std::string first;
  std::string end;  // excluded
  bool is_descending = false;
};

// One thread at a time.
class Find {
 public:
  // `bookmark` replaces that of the query, unless it is empty. `indexes` are those that CouchDB would have. What
  // follows the first JSON value of `query` is ignored. kInvalid with CouchDB's name for the error if CouchDB refuses
  // the query; kExhausted if it passes a bound.
  static base::Result<Find> Parse(base::ByteView query, base::ByteView bookmark, std::span<const Index> indexes = {});

  const Selector& selector() const { return selector_; }
  const Collator& collator() const { return collator_; }
  // Matching documents that are left out: at the beginning, and again behind each bookmark.
  std::uint64_t skip() const { return skip_; }
  // Only what is behind the place that the bookmark names.
  const std::string& bookmark() const { return bookmark_; }
  const std::optional<Place>& after() const { return after_; }
  // Keys beyond it cannot match, or CouchDB does not look there.
  const KeyRange& keys() const { return keys_; }
  // Returns the entries among which all rows behind the bookmark are; nothing if the query must scan the keys.
  const std::optional<IndexRange>& index_range() const { return index_range_; }
  // The fields by which the query sorts, if none of the indexes can. CouchDB refuses it then, unless it has further
  // indexes.
  const std::vector<std::string>& missing_index() const { return missing_index_; }
  // Whether documents need Document::AddVersion.
  bool needs_version() const { return needs_version_; }

  // Whether the selector wants the document, and a partial index in use holds it. Errors are the selector's.
  base::Result<bool> Matches(const Document& document, Effort& effort) const;
  // Counts what PlaceOf and Extract would copy of the document, before they do.
  void SpendOnCopies(const Document& document, Effort& effort) const;

  // Documents come in the order of their keys, bytewise.
  bool is_by_key() const { return is_by_key_; }
  // Returns the place of a document with this key. Nothing if the document is left out: it lacks a field by which the
  // query sorts, or lies outside of the part of the index that CouchDB reads.
  std::optional<Place> PlaceOf(base::ByteView key, const Document& document) const;
  // Whether a place comes before another one.
  bool IsBefore(const Place& a, const Place& b, Effort* effort = nullptr) const;

  // What the chaincode gets: sorted JSON with the fields that the query names; `value` itself if that is no JSON.
  std::string Extract(const Document& document, base::ByteView value) const;

 private:
  base::Result<void> ReadMembers(const Value& query, IndexWish& wish);
  base::Result<void> ReadFields(const Value& query);
  base::Result<void> ReadSkip(const Value& query);
  base::Result<void> ReadBookmarkOf(const Value& query);
  base::Result<void> Plan(const IndexWish& wish, std::span<const Index> indexes, bool allows_fallback);
  base::Result<void> UseIndex(const Index& index, const FieldRanges& ranges);
  void PlanIndexRange(const Index& index, const FieldRanges& ranges, bool sorts);
  void BeginIndexRangeAfter(const Place& place);

  Selector selector_;
  std::optional<Selector> filter_;  // the partial index's
  Collator collator_;
  std::vector<FieldPath> order_;  // none: by key
  bool has_index_ = false;
  Value::Array first_values_;  // the part of the index that is read: bounds of its first columns, both included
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
};

}  // namespace grapevine::query
