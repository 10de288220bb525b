// A whole query, as a chaincode passes it to GetQueryResult: CouchDB's request _find, and what a Fabric peer makes of
// it.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "query/collator.h"
#include "query/field.h"
#include "query/index.h"
#include "query/key_range.h"
#include "query/place.h"
#include "query/selector.h"
#include "query/value.h"

namespace grapevine::query {

// A key and its value as CouchDB has them. What is no JSON object is attached to a document without fields.
struct Document {
  Document(base::ByteView key, base::ByteView value);

  bool is_json = false;
  Value content;  // with _id
};

// One thread at a time.
class Find {
 public:
  // `bookmark` replaces that of the query, unless it is empty. `indexes` are those that CouchDB would have. Errors have
  // the words of CouchDB and Fabric.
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

  // Documents come in the order of their keys, bytewise.
  bool is_by_key() const;
  // Returns the place of a document with this key; nothing if it lacks a field by which the query sorts, and so is left
  // out.
  std::optional<Place> PlaceOf(base::ByteView key, const Document& document) const;
  // Whether a place comes before another one.
  bool IsBefore(const Place& a, const Place& b) const;

  // What the chaincode gets: sorted JSON with the fields that the query names; `value` itself if that is no JSON.
  std::string Extract(const Document& document, base::ByteView value) const;

 private:
  base::Result<void> ReadSort(const Value& sort, IndexWish& wish);
  void Order(const IndexWish& wish, std::span<const Index> indexes);
  base::Result<void> ReadFields(const Value& fields);
  base::Result<void> ReadSkip(const Value& query);
  base::Result<void> ReadBookmarkOf(const Value& query);

  Selector selector_;
  Collator collator_;
  std::vector<FieldPath> order_;  // none: by key
  bool is_descending_ = false;
  std::uint64_t skip_ = 0;
  std::optional<std::vector<FieldPath>> fields_;
  std::string bookmark_;
  std::optional<Place> after_;
  KeyRange keys_;
};

}  // namespace grapevine::query
