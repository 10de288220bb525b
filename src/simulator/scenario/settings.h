// The keys of core.yaml that simulated peers have, and which of them the simulator models. These are pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "scenario/scenario.h"

namespace grapevine::scenario {

// Returns the keys that an organisation has unless the scenario sets them.
config::ConfigValues CoreOf(Supply supply);
// Returns the configuration of one peer.
config::Configuration ConfigurationOf(const Organization& organization, std::size_t peer);
// Returns what a peer would find about its settings for gossip and for the ordering service.
config::ConfigFindings CheckCore(const config::ConfigValues& core);

// Returns whether the key has the effect that it has in a real peer. Some keys need private data or applications.
bool IsModelled(const Scenario& scenario, std::string_view key);
// Returns the keys that the scenario sets and that are not modelled, in alphabetical order.
std::vector<std::string> UnmodelledKeys(const Scenario& scenario);
// Returns the same keys, but "peer.tls.*" for several of a section in which no key is modelled.
std::vector<std::string> UnmodelledSections(const Scenario& scenario);

}  // namespace grapevine::scenario
