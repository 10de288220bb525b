// Helps the author of a rich query: suggests an index, and locates a mistake. Pure functions.
#pragma once

#include <string>

#include "base/bytes.h"
#include "query/find.h"

namespace grapevine::query {

// Returns the content of a file in META-INF/statedb/couchdb/indexes that would spare the query a scan. It is empty if
// no index can.
std::string SuggestIndex(const Find& find);

// Returns the path of the selector's member that has made Find::Parse fail with `message`, such as
// "selector.$or[1].size.$gtt". It is empty if the mistake is outside the selector.
std::string LocateMistake(base::ByteView query, const std::string& message);

}  // namespace grapevine::query
