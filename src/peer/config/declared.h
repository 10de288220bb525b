// The rules for the entries of grapevine.channels and grapevine.chaincodes. These are pure functions.
#pragma once

#include "base/result.h"
#include "config/configuration.h"

namespace grapevine::config {

// These fail with kInvalid if the entry cannot work, whatever its files contain.
base::Result<void> CheckDeclared(const DeclaredChannel& channel);
base::Result<void> CheckDeclared(const DeclaredChaincode& chaincode);

}  // namespace grapevine::config
