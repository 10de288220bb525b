// Networks with a spare for everything, in which one machine fails: the swarm draws them, and no application at another
// peer may notice the fault (scenario/README.md#networks-with-spares). These are pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "scenario/history_check.h"
#include "scenario/scenario.h"

namespace grapevine::scenario {

// A fifth of the swarm's seeds with applications give such a network.
inline bool IsSpareSeed(std::uint64_t seed) { return seed % 15 == 7; }

// Returns a scenario file.
std::string DrawSpares(std::uint64_t seed);

// Returns the calls at healthy peers that began over 2 s after the fault, and failed. It returns none unless the
// scenario is strict, has spares, and has a single fault.
std::vector<BrokenGuarantee> CheckSpares(const Scenario& scenario, const ClientHistory& history);

}  // namespace grapevine::scenario
