// Finds private keys in a chaincode package, which every peer's administrators can download. Pure functions.
#pragma once

#include <set>
#include <string>

#include "base/result.h"
#include "chaincode/package.h"

namespace grapevine::app {

// Returns the files of code.tar.gz that have a private key in PEM, DER or a key store, without the leading "src/".
// Libraries in Go's vendor and in node_modules do not count, nor does a service's connection.json. kInvalid if the
// archive cannot be read.
base::Result<std::set<std::string>> FindPackedKeys(const chaincode::Package& package);

}  // namespace grapevine::app
