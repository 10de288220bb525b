// The indexes of chaincode packages. Nothing is looked up in them; but CouchDB gives rows in the order of the index
// that it chooses, and what endorsers sign can depend on it.
//
// Pure functions, any thread.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "query/selector.h"

namespace grapevine::query {

struct Index {
  std::string design;  // name of the design document
  std::string name;
  std::vector<std::string> columns;  // names of fields
};

// Parses a file META-INF/statedb/couchdb/indexes/NAME.json. kInvalid if CouchDB makes no such index, or one of a part
// of the documents only: that is not taken into account.
base::Result<Index> ParseIndex(base::ByteView text);

// What a query says of it.
struct IndexWish {
  std::vector<std::string> sort;  // names of fields
  std::vector<std::string> use;   // design document, name; both may be missing
};

// The one that CouchDB uses; null if it goes through all keys, or refuses to sort.
const Index* ChooseIndex(std::span<const Index> indexes, const Selector& selector, const IndexWish& wish);

// Whether all documents that match have one value there.
bool IsConstant(const Condition& condition, const FieldPath& field);

}  // namespace grapevine::query
