// Finds the ranges to which a selector narrows fields and keys (_id), as CouchDB does before it reads an index.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "query/collator.h"
#include "query/selector.h"

namespace grapevine::query {

// The bounds of a field in CouchDB's usual order.
struct FieldRange {
  struct Bound {
    Value value;
    bool is_included = true;
  };
  std::optional<Bound> first;
  std::optional<Bound> last;
  bool is_empty = false;
};
using FieldRanges = std::map<FieldPath, FieldRange>;

// Returns the fields of which an index could give a range. If a range is empty, it is the only one.
FieldRanges RangesOf(const Selector& selector, const Collator& collator);
// Returns ranges that leave out no matching document, as those of RangesOf may for _id and $beginsWith.
FieldRanges EnclosingRangesOf(const Selector& selector, const Collator& collator);
// Returns the value at which a field's range both begins and ends, or null.
const Value* OnlyValueOf(const FieldRanges& ranges, const FieldPath& field, const Collator& collator);

struct KeyRange {
  std::string first;
  std::optional<std::string> last;  // included; nothing: to the end
  bool is_empty = false;            // CouchDB does not begin to read
};

// Bounds are found in CouchDB's order of texts, and then hold bytewise, as in CouchDB: where the two orders differ,
// documents that match are left out.
KeyRange KeysOf(const Selector& selector, const Collator& collator);

}  // namespace grapevine::query
