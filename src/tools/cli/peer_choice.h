// Finds the peer whose admin socket a command calls (docs/reference/client-commands.md#the-admin-socket).
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/command_context.h"

namespace grapevine::tools {

struct ChosenPeer {
  std::string socket{};
  // Only a development network has these two.
  std::string channel{};  // the one that has the target's chaincode, else the first one
  std::vector<std::string> planned_channels{};
};

// The peer is the first of these: the one that the options name; one of the development network that GRAPEVINE_DEV
// names; the one that a core.yaml or the variables of Fabric's peer describe; one of the development network that runs.
// A core.yaml that is only installed or copied from Fabric's samples, and whose peer does not run, comes last. Blocks
// on the disk; errors say what is missing.
base::Result<ChosenPeer> ChoosePeer(const NodeTarget& target);

// Fails with kDenied if that peer is in another project's development network, which the user has not named, or as
// CheckForkIsNotMeant does. Commands call this before they change a peer.
base::Result<void> CheckOwnPeer(const NodeTarget& target);

}  // namespace grapevine::tools
