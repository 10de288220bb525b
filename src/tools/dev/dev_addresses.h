// Opens a development network to other machines and containers (docs/develop/development.md#containers).
#pragma once

#include <string>
#include <vector>

#include "dev/dev_keys.h"
#include "runtime/real_peer.h"

namespace grapevine::tools {

inline constexpr std::size_t kMaxDevHosts = 100;

// Puts the values of --listen and --host into the plan. An empty `listen` means loopback. kInvalid names the option.
base::Result<void> ChooseAddresses(const std::string& listen, const std::vector<std::string>& hosts, DevPlan& plan);

// Lets a peer reach the other nodes on this machine, because the announced host may have a meaning only outside. It
// wraps the hooks node_config and services_config, which must be set. `plan` and `keys` must outlive the peer.
void DialNodesLocally(const DevPlan& plan, const DevKeys& keys, runtime::RealPeerHooks& hooks);

}  // namespace grapevine::tools
