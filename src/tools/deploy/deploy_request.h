// Reads what `grapevine chaincode deploy` is asked for, from its options and from the project's grapevine-dev.yaml.
// All functions block on the disk, and their errors name the option or the place in the file.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "deploy/deployment_plan.h"
#include "dev/dev_plan.h"

namespace grapevine::tools {

// These are the options as they were typed.
struct DeployArguments {
  std::string chaincode{};  // NAME[@CHANNEL]=PATH, NAME[@CHANNEL], or PATH
  std::optional<std::string> policy{};
  std::optional<std::string> collections{};
  DeploymentWish wish{};  // the options that need no parsing
};

struct ProjectEntry {
  DevDefinition definition;                 // Its paths are absolute.
  std::set<std::string> without_read_rule;  // These inline collections do not state memberOnlyRead.
};

struct DeployRequest {
  enum class Source : std::uint8_t { kFolder, kPackageFile, kInstalledPackage, kService };

  DeploymentWish wish{};
  std::string channel{};       // empty: not named
  std::string typed_source{};  // empty: the project's file gives it
  Source kind = Source::kFolder;
  std::string source{};                 // an absolute path, a package id, or HOST:PORT
  std::string collections_file{};       // of the option
  std::vector<ProjectEntry> entries{};  // The project has one for each of its channels with the chaincode.
};

// The project's file is the nearest one in or above the source's folder, else the working folder, that has an entry
// with the chaincode's name or folder. The search ends at the root of a repository. `channel` is that of -c.
base::Result<DeployRequest> ReadDeployRequest(const DeployArguments& arguments, const std::string& channel);

// Returns the request's wish with its collections, and with the defaults of the project's entry for this channel.
base::Result<DeploymentWish> CompleteWish(const DeployRequest& request, const std::string& channel);

}  // namespace grapevine::tools
