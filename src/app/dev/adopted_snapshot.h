// Lets a development network begin with the state of a real channel (docs/development.md#real-data). All functions
// block on the disk.
#pragma once

#include <string>

#include "app/dev/dev_plan.h"
#include "base/files.h"
#include "testnet/channel_config.h"
#include "testnet/network.h"

namespace grapevine::app {

// Returns the plan, without ports, that fits the snapshot in `folder`: its channel, its MSP ids, its database's rules.
base::Result<DevPlan> PlanForSnapshot(base::FileSystem& files, const std::string& folder);

// Checks the snapshot in `from` and writes to the new folder `to` what it would be one block later, if that block
// replaced the channel's configuration by that of the development network. Returns that block, with which the ordering
// service begins. The approvals of the real organisations are left out, since only their hashes are known.
base::Result<std::string> AdoptSnapshot(base::FileSystem& files, const std::string& from, const std::string& to,
                                        const testnet::Network& identities, const testnet::ChannelOptions& channel);

}  // namespace grapevine::app
