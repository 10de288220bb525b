// The chaincodes that a developer asks for on the command line of `grapevine dev`.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "dev/dev_plan.h"

namespace grapevine::tools {

inline constexpr char kChaincodeNameRule[] =
    "is not a name of a chaincode, which has letters, digits, and single - or _ between them";

// The options as they were typed. NAME may be followed by @CHANNEL. "NAME=" may be left out of a policy and of
// collections if there is one chaincode.
struct ChaincodeArguments {
  std::vector<std::string> chaincodes{};     // NAME=PATH, PATH, or NAME= for a chaincode that the developer starts
  std::vector<std::string> policies{};       // NAME=POLICY
  std::vector<std::string> collections{};    // NAME=FILE
  std::vector<std::string> debugged{};       // NAME
  std::vector<std::string> init_required{};  // NAME
  std::vector<std::string> services{};       // NAME
  std::vector<std::string> accepted{};       // NAME=FINDING
};

// Adds the chaincodes of the arguments to the plan, or changes those that it has. Then it checks all of them and their
// files, and blocks on the disk. A folder's collections_config.json counts unless other collections are named. Errors
// name the option, or the place in the plan's file. Precondition: the plan's channels are complete.
base::Result<void> ChooseChaincodes(const ChaincodeArguments& arguments, DevPlan& plan);

// Returns the absolute path. It expands a tilde, because shells leave one behind an equals sign as it is.
std::string UserPath(const std::string& typed);

// Turns a signature policy, or the path of one of the channel's policies, into a serialised common.ApplicationPolicy.
base::Result<std::string> ParseApplicationPolicy(const std::string& text);

// Returns the MSP ids that a serialised common.ApplicationPolicy names and the channel lacks.
std::set<std::string> FindStrangers(const std::string& policy, const DevChannel& channel);

inline std::string OwnCollectionsFile(const DevDefinition& chaincode) {
  return chaincode.source + "/collections_config.json";
}

// Returns the serialised protos.CollectionConfigPackage of a file. Errors name the file.
base::Result<std::string> ReadCollectionsFile(const std::string& path);

}  // namespace grapevine::tools
