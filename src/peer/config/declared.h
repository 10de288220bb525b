// The rules for the entries of grapevine.channels and grapevine.chaincodes. These are pure functions.
#pragma once

#include <string_view>

#include "base/result.h"
#include "config/configuration.h"

namespace grapevine::config {

// These lists of groups have no ConfigPlace, because released programs visit all alternatives of that type.
inline constexpr std::string_view kChannelsKey = "grapevine.channels";
inline constexpr std::string_view kChaincodesKey = "grapevine.chaincodes";

// Returns the fields of an entry of one of these keys. The result is empty for any other key.
std::string_view DeclaredFields(std::string_view key);

// These fail with kInvalid if the entry cannot work, whatever its files contain.
base::Result<void> CheckDeclared(const DeclaredChannel& channel);
base::Result<void> CheckDeclared(const DeclaredChaincode& chaincode);

}  // namespace grapevine::config
