// The indexes of chaincode packages, and which of them CouchDB chooses for a query. It gives rows in the order of that
// index, and what endorsers sign can depend on it.
//
// Pure functions, any thread.
#pragma once

#include <optional>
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
  // The selector of the documents that a partial index holds. Only a query that names such an index uses it.
  std::optional<Value> filter = {};
};

// Parses a file META-INF/statedb/couchdb/indexes/NAME.json. Names that it leaves out are those that CouchDB would make
// up. kInvalid if CouchDB makes no such index.
base::Result<Index> ParseIndex(base::ByteView text);

// What a query says of it.
struct IndexWish {
  std::vector<std::string> sort;  // names of fields
  std::vector<std::string> use;   // design document, name; both may be missing

  bool Names(const Index& index) const {
    return !use.empty() && index.design == use[0] && (use.size() < 2 || index.name == use[1]);
  }
  // Whether CouchDB looks at the index at all.
  bool Admits(const Index& index) const { return !index.filter || Names(index); }
};

// Returns the indexes with which CouchDB could answer.
std::vector<const Index*> UsableIndexes(std::span<const Index> indexes, const Selector& selector,
                                        const IndexWish& wish);
// The one that CouchDB uses; null if it goes through all keys, or refuses to sort.
const Index* ChooseIndex(std::span<const Index> indexes, const Selector& selector, const IndexWish& wish);

// CouchDB cannot answer some selectors at all once it has an index to look at. kInvalid if this is such a selector.
base::Result<void> CheckBesideIndexes(const Selector& selector);

// Whether all documents that match have one value there.
bool IsConstant(const Condition& condition, const FieldPath& field);

}  // namespace grapevine::query
