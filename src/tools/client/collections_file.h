// Private data collections as Fabric's command line takes them with --collections-config. Pure functions.
#pragma once

#include <set>
#include <string>

#include "base/result.h"

namespace grapevine::tools {

// Turns the JSON of such a file, however an editor has saved it, into a serialised protos.CollectionConfigPackage.
// Names of members count in any case, as in Go. kInvalid names the collection and the member that is wrong, or
// whose name only resembles a known one. `without_read_rule` gets the collections that do not state memberOnlyRead.
base::Result<std::string> ParseCollections(std::string text, std::set<std::string>* without_read_rule = nullptr);

}  // namespace grapevine::tools
