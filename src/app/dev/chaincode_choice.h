// The chaincodes that a developer asks for on the command line of `grapevine dev`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::app {

// The options as they were typed. "NAME=" may be left out of a policy and of collections if there is one chaincode.
struct ChaincodeArguments {
  std::vector<std::string> chaincodes;   // NAME=PATH, PATH, or NAME= for a chaincode that the developer starts
  std::vector<std::string> policies;     // NAME=POLICY
  std::vector<std::string> collections;  // NAME=FILE
  std::vector<std::string> debugged;     // NAME
};

struct ChaincodeChoice {
  std::string name;
  std::string source{};                 // an absolute path of a folder or program; empty: the developer starts it
  std::optional<std::string> policy{};  // a serialised common.ApplicationPolicy; nothing: as the channel has it
  std::string collections_file{};       // empty: as the channel has them
  bool is_debugged = false;
};

// Checks the arguments and the files that they name, and blocks on the disk. A folder's collections_config.json counts
// unless another file is named. Errors name the option.
base::Result<std::vector<ChaincodeChoice>> ChooseChaincodes(const ChaincodeArguments& arguments);

// Returns the serialised protos.CollectionConfigPackage of a file. Errors name the file.
base::Result<std::string> ReadCollectionsFile(const std::string& path);

}  // namespace grapevine::app
