// Lets a development network begin with the state of a real channel (docs/develop/development.md#real-data). All
// functions block on the disk.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/files.h"
#include "dev/dev_plan.h"
#include "msp/channel_config.h"

namespace grapevine::app {

// Returns the test network's plan with the name and the MSP ids of a real channel.
base::Result<DevPlan> PlanForRealChannel(const msp::ChannelConfig& config);

// Returns the plan that fits the snapshot in `folder`: its channel, its MSP ids, its database's rules.
base::Result<DevPlan> PlanForSnapshot(base::FileSystem& files, const std::string& folder);

struct AdoptedSnapshot {
  std::string block;                                    // The ordering service begins with it.
  std::map<std::string, std::uint64_t> first_expiry{};  // This block ends the first key of "COLLECTION of CHAINCODE".
};

// Checks the snapshot in `from` and writes to the new folder `to` what it would be one block later, if that block
// replaced the channel's configuration by that of the block `genesis`. Private keys that expire with that block are
// left out. So are the approvals of the real organisations, since only their hashes are known.
base::Result<AdoptedSnapshot> AdoptSnapshot(base::FileSystem& files, const std::string& from, const std::string& to,
                                            const std::string& channel, const std::string& genesis);

}  // namespace grapevine::app
