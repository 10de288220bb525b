// Where a page of results ended, and the bookmark that says so: CouchDB's own, so that a client may go on with a Fabric
// peer.
//
// Pure functions, any thread.
#pragma once

#include <cstddef>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "query/value.h"

namespace grapevine::query {

// A document among the others of a query.
struct Place {
  Value::Array values = {};  // by which the query sorts; none: by key
  std::string id;            // the key
  bool is_in_index = false;  // the values are those of an index, even if it has no columns
};

// What a bookmark may unpack to.
inline constexpr std::size_t kMaxBookmarkBytes = std::size_t{1} << 20;

std::string WriteBookmark(const Place& place);
// kInvalid with CouchDB's words.
base::Result<Place> ReadBookmark(base::ByteView bookmark);

}  // namespace grapevine::query
