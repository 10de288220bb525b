// What all networks of the swarm have in common, with spares and without.
#pragma once

#include <string>

#include "base/random.h"

namespace grapevine::scenario {

// This is the last line of each scenario (scenario/README.md#swarm).
inline constexpr char kSwarmExpectations[] =
    "expect: {recovery: 2m, unprovokedDeaths: 0, pullerWait: 15s, followerWait: 40s}\n";

// Returns whether an organisation gets the settings of a new installation.
inline bool DrawIsPackaged(base::Random& random) { return random.Chance(3, 5); }

// Returns some kinds of calls, separated by commas. At least one of them writes. The fewer there are, the more often
// their calls conflict.
std::string DrawCalls(base::Random& random);

}  // namespace grapevine::scenario
