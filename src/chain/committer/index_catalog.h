// How the indexes of rich queries are stored beside the world state (docs/develop/rich-queries.md#indexes).
//
//   "y"                                 -> the catalog
//   "y" index number, sort key, key     -> the length of the sort key
//
// Functions that take a state block on the disk; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "committer/config.h"
#include "committer/validated_blocks.h"
#include "query/collator.h"

namespace grapevine::committer {

struct StoredIndex {
  enum class Phase : std::uint8_t {
    kBuilding,  // Blocks update it, and it has the entries of all keys before `next`.
    kComplete,  // Blocks update it, and queries read it.
    kRemoving   // It has no entries before `next`, and the others mean nothing.
  };

  std::uint64_t number = 0;
  IndexedFields fields;
  Phase phase = Phase::kBuilding;
  std::string next = {};
};

struct IndexCatalog {
  std::vector<StoredIndex> indexes;
  // True if all indexes are of no use: blocks were committed without updating them, as by an earlier release, or their
  // sort keys are those of another release of ICU.
  bool is_outdated = false;
  std::uint64_t height = 0;  // The state's height; it is only read if there are indexes.
};

// Returns the number of blocks whose changes the state contains.
base::Result<std::uint64_t> ReadStateHeight(const OpenState& state);
// Error (kCorrupt): the state must be rebuilt.
base::Result<IndexCatalog> ReadIndexCatalog(const OpenState& state, const query::Collator& collator);
// Stores a catalog that is not outdated. Its height is that of the state after `batch`.
void PutIndexCatalog(const IndexCatalog& catalog, const query::Collator& collator, base::IndexBatch& batch);

// Returns the bytes with which all entries of an index begin.
std::string EntryPrefix(const StoredIndex& index);

}  // namespace grapevine::committer
