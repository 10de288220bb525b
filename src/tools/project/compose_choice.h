// Decides which services of a project's Compose files make up a network. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "project/compose.h"
#include "project/configtx.h"
#include "project/found_network.h"
#include "project/shell/command.h"

namespace grapevine::tools::project {

struct ComposeChoice {
  std::vector<ComposeService> started;
  std::vector<ComposeService> spare;  // They supply the CAs and the organisations that the started ones lack.
  std::string root;                   // the folder with the network's files
  bool has_peer = false;
  Notes notes;
};

// Takes what the scripts start; else what Compose reads by default; else all Compose files near the configtx.yaml.
ComposeChoice ChooseCompose(const ProjectFiles& files, const Configtx& configtx,
                            const std::vector<ScriptCommand>& commands);

}  // namespace grapevine::tools::project
