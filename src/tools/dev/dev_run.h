// `grapevine dev`: runs a development network until a signal, or the end of the user's command, ends it.
#pragma once

#include <optional>
#include <ostream>
#include <string>

#include "dev/dev_network.h"

namespace grapevine::tools {

struct DevRunOptions {
  std::optional<std::string> command{};   // for the shell
  bool omits_variables = false;           // of the network's variables the command gets only GRAPEVINE_DEV
  std::optional<std::string> coverage{};  // a folder
};

// Returns the exit status: that of the command; without one 0 after SIGINT, SIGTERM or SIGHUP.
// `dev stop` counts as SIGTERM. `terminal` gets what an application needs to know, the output of chaincodes, and a line
// for each transaction. Nothing runs afterwards.
base::Result<int> RunDev(DevNetworkOptions options, const DevRunOptions& run, std::ostream& terminal);

}  // namespace grapevine::tools
