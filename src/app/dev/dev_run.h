// `grapevine dev`: runs a development network until a signal, or the end of the user's command, ends it.
#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "app/dev/chaincode_choice.h"
#include "app/dev/dev_setup.h"
#include "base/executor.h"

namespace grapevine::app {

struct DevOptions {
  DevWishes wishes;
  ChaincodeArguments chaincodes;
  std::optional<base::Duration> block_time;
  std::uint16_t debug_port = 9229;
  std::optional<std::string> command;  // for the shell
  std::string version;                 // of the program
  std::string commit;
};

// Returns the exit status: that of the command; without one 0 after SIGINT, SIGTERM or SIGHUP. `terminal` gets what an
// application needs to know, the output of chaincodes, and a line for each transaction. Nothing runs afterwards.
base::Result<int> RunDev(const DevOptions& options, std::ostream& terminal);

}  // namespace grapevine::app
