// Definitions of CouchDB's indexes in chaincode packages.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::chaincode {

// Index definitions by collection (empty: the public state) and file name, which is the order in which Fabric's peers
// create them.
using IndexFiles = std::map<std::pair<std::string, std::string>, std::string>;

// Reads the index definitions of a whole package, as it was installed. Errors are those of ParsePackage. Takes as long
// as unpacking it; any thread.
base::Result<IndexFiles> ReadIndexFiles(base::ByteView package);

}  // namespace grapevine::chaincode
