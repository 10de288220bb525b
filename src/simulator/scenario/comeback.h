// Networks in which each private write needs every peer, and one peer comes back after a fault: the swarm draws them,
// and the writes must succeed again at once (scenario/README.md#networks-with-a-comeback). These are pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "scenario/history_check.h"
#include "scenario/scenario.h"

namespace grapevine::scenario {

// A fifth of the swarm's seeds with applications give such a network.
inline bool IsComebackSeed(std::uint64_t seed) { return seed % 15 == 13; }

// Returns a scenario file.
std::string DrawComeback(std::uint64_t seed);

// Returns the private writes that failed although they began over 2 s after the peer had new streams, or after its
// proxy had returned from a restart. It returns none unless the scenario is strict, needs every peer, and has a single
// fault.
std::vector<BrokenGuarantee> CheckComeback(const Scenario& scenario, const ClientHistory& history);

}  // namespace grapevine::scenario
