// The commands of `peer` as a client. Each function is in the file of its name.
#pragma once

#include <vector>

#include "cli/peer/command_tree.h"

namespace grapevine::tools {

// These are below `peer channel`.
std::vector<PeerCommand> JoinCommands();
std::vector<PeerCommand> BlockCommands();
// These are below `peer lifecycle chaincode`.
std::vector<PeerCommand> PackageCommands();
std::vector<PeerCommand> DefinitionCommands();
// These are below `peer chaincode`.
std::vector<PeerCommand> InvokeCommands();
// These are below `peer snapshot`.
std::vector<PeerCommand> SnapshotCommands();

// Fabric's `peer channel` and `peer snapshot` have -c, the others -C.
inline constexpr PeerFlag kLowerChannelFlag{"channelID", 'c', FlagKind::kString, "Name of the channel"};
inline constexpr PeerFlag kUpperChannelFlag{
    "channelID",           'C', FlagKind::kString,
    "Name of the channel", "",  "The required parameter 'channelID' is empty. Rerun the command with -C flag"};
inline constexpr PeerFlag kChaincodeNameFlag{"name", 'n', FlagKind::kString, "Name of the chaincode"};
inline constexpr PeerFlag kOutputFormatFlag{"output", 'O', FlagKind::kString, "json prints JSON"};

}  // namespace grapevine::tools
