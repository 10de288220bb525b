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

// Returns the machines of an event. In a strict run it leaves out those whose contact with peers the event does not
// harm: by a harmless link, or by a fault between them and the orderers.
std::vector<std::string> TroubledMachines(const Scenario& scenario, const Event& event);

// Returns a history without calls and faults, which describes the machines and settings of a channel.
ClientHistory DescribeChannel(const Scenario& scenario, const Channel& channel);

// Returns how long Fabric's peers need with the scenario's settings to find each other again, and to elect a leader.
base::Duration RejoinTime(const Scenario& scenario);

}  // namespace grapevine::scenario
