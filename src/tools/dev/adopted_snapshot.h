// Lets a development network begin with the state of a real channel (docs/develop/development.md#real-data). All
// functions block on the disk.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "base/files.h"
#include "dev/adopted_lifecycle.h"
#include "dev/dev_plan.h"
#include "msp/channel_config.h"

namespace grapevine::tools {

// Returns the test network's plan with the name and the MSP ids of a real channel.
base::Result<DevPlan> PlanForRealChannel(const msp::ChannelConfig& config);

// Returns the plan that fits the snapshot in `folder`: its channel, its MSP ids, its database's rules.
base::Result<DevPlan> PlanForSnapshot(base::FileSystem& files, const std::string& folder);

// What a development network has in the place of the real channel's configuration and approvals.
struct OwnSetup {
  std::string channel;
  std::string genesis;                                          // This block has the configuration.
  std::set<std::string> approvers;                              // MSP ids
  std::function<base::Result<void>(AdoptedLifecycle&)> define;  // It is called once, and defines the chaincodes.
};

struct AdoptedSnapshot {
  std::string block;  // The ordering service begins with it.
  std::uint64_t number = 0;
  std::string approvals{};  // This serialised kvrwset.KVRWSet has the private values of each approver.
};

// Checks the snapshot in `from`, and writes a copy with the network's own setup to the new folder `to`. The network's
// first block takes the place of the snapshot's last one, so that private keys expire with the same blocks as in the
// real channel. The approvals of the real organisations are left out, since only their hashes are known.
base::Result<AdoptedSnapshot> AdoptSnapshot(base::FileSystem& files, const std::string& from, const std::string& to,
                                            const OwnSetup& own);

// Adds the values of the organisation's approvals to the private data store of a stopped peer.
base::Result<void> ImportApprovals(const AdoptedSnapshot& adopted, const std::string& organization,
                                   const std::string& channel, base::KeyValueIndex& store);

}  // namespace grapevine::tools
