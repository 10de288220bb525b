// The options by which the commands of `channel` choose their user, peer and orderers.
#pragma once

#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "cli/client_choice.h"
#include "reconfig/channel_access.h"

namespace grapevine::tools::reconfig {

struct AccessOptions {
  ClientArguments client;
  std::vector<std::string> orderers;  // They take the place of the peer, and of the channel's endpoints.
  std::string orderer_tls_root;
  std::string orderer_host;
};
void AddAccessOptions(CLI::App& command, AccessOptions& options);

// Chooses the user and the peer as `chaincode deploy` does. `err` gets the name of a network that is guessed.
base::Result<std::unique_ptr<ChannelAccess>> OpenChannel(const AccessOptions& options, bool writes, std::ostream& err);

}  // namespace grapevine::tools::reconfig
