// The JSON in which `peer chaincode` takes a chaincode's input. Pure functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::tools {

// Reads --ctor, {"Args": [...]} or {"Function": "...", "Args": [...]} with names in any case; the function comes first.
base::Result<std::vector<std::string>> ParseChaincodeArguments(const std::string& text);
// Reads --transient, an object whose values are base64 or lists of bytes; null and an empty text are an empty map.
base::Result<std::map<std::string, std::string>> ParseTransientMap(const std::string& text);

}  // namespace grapevine::tools
