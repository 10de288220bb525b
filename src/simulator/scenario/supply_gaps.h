// Decides from the injected faults when a peer may get no blocks (scenario/README.md#waits-for-blocks). These
// are pure functions, which do not read a history's calls.
#pragma once

#include <string>
#include <vector>

#include "scenario/history.h"

namespace grapevine::scenario {

using Periods = std::vector<Period>;

inline void AddPeriods(Periods& periods, const Periods& more) {
  periods.insert(periods.end(), more.begin(), more.end());
}

// Returns when a peer may get no blocks from the orderers, if it pulls them.
Periods FindTimesWithoutOrderers(const ClientHistory& history, const std::string& peer);

// Returns the longest part of a peer's wait for a block in which no fault begins, ends or explains the wait. It is zero
// for a model of Fabric and for its followers.
base::Duration HealthyPartOf(const ClientHistory& history, const std::string& peer, Period wait);

}  // namespace grapevine::scenario
