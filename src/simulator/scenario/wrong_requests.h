// Sends simulated peers requests that are nearly right, and that they must refuse. Call these outside of events.
#pragma once

#include <string>

#include "scenario/inspection_meter.h"

namespace grapevine::scenario {

// Makes the peer `from` ask `to` for everything that gossip can give, whether or not it is entitled to it; WireCheck
// checks the answers. It also signs messages in the name of `victim`, which must not change the view of `to`.
void SendWrongGossip(Stage& stage, const std::string& channel, MachineIndex from, MachineIndex to, MachineIndex victim);

// Calls each service of a peer from `host`, first as an entitled client and then as others. Runs the world until all
// calls have ended, and returns those that were wrongly served or refused. The scenario must have applications.
Complaints TryClientAccess(Stage& stage, simulation::Host& host, const std::string& channel, MachineIndex peer);

}  // namespace grapevine::scenario
