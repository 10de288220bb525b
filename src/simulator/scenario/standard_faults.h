// The faults that every network should survive (docs/internals/simulation.md#the-standard-faults).
#pragma once

#include "scenario/scenario.h"

namespace grapevine::scenario {

// These blocks outlast the standard faults.
inline constexpr Load kStandardLoad = {.blocks = 260, .every = 2s, .bytes = 2000};
// No peer should wait this long for a block. The faults that need a failover last longer.
inline constexpr base::Duration kLongStandStill = 75s;

// Adds the events, and the expectations that the scenario does not have yet. Its machines and channels must be known.
void AddStandardFaults(Scenario& scenario);

}  // namespace grapevine::scenario
