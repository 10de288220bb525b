// What the commands of a project's scripts say about channels and chaincodes. A value may have unknown parts.
// Pure functions.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "project/found_network.h"
#include "project/shell/command.h"

namespace grapevine::tools::project {

struct ChannelCandidate : Candidate {
  std::string profile;  // empty if the command names none
};

// The value is the chaincode's name.
struct Deployment : Candidate {
  std::string channel{};
  std::string path{};  // as written
  std::optional<std::string> folder{};
  std::string policy{};
  std::string collections{};  // the path in the project, or as written if there is no such file
  bool is_init_required = false;
  bool is_service = false;
  Notes notes{};
};

// The value is the chaincode's name.
struct Invocation : Candidate {
  std::string channel;
  FoundCall call;  // It has no arguments if they are unknown.
  bool is_init = false;
};

// Each list begins with the best rank.
struct ScriptEvidence {
  std::vector<ChannelCandidate> channels;
  std::vector<Deployment> deployments;
  std::vector<Invocation> invocations;
};

ScriptEvidence ReadScriptEvidence(const ProjectFiles& files, const std::vector<ScriptCommand>& commands,
                                  const std::set<std::string>& chaincode_folders);

// Returns the literal values and defaults that shell scripts give to variables with one of these folded names.
std::vector<Candidate> ValuesOfVariables(const ProjectFiles& files, std::initializer_list<std::string_view> names);

}  // namespace grapevine::tools::project
