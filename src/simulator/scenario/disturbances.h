// What the events of a scenario mean for calls. These are pure functions.
#pragma once

#include <string>
#include <vector>

#include "scenario/history.h"
#include "scenario/scenario.h"

namespace grapevine::scenario {

// Returns what an event does in a channel, once the director has chosen its machines. An event that Fabric's clients do
// not notice, such as a clock that is a few minutes off, does nothing.
std::vector<Disturbance> DisturbancesOf(const Scenario& scenario, const Event& event, const std::string& channel);

// Returns how long Fabric's peers need with the scenario's settings to find each other again, and to elect a leader.
base::Duration RejoinTime(const Scenario& scenario);

}  // namespace grapevine::scenario
