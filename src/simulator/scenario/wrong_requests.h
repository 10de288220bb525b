// Sends simulated peers requests that are nearly right, and that they must refuse. Call these outside of events.
#pragma once

#include <functional>
#include <string>

#include "scenario/inspection_meter.h"

namespace grapevine::scenario {

// Makes the peer `from` ask `to` for everything that gossip can give, whether or not it is entitled to it; WireCheck
// checks the answers. It also signs messages in the name of `victim`, which must not change the view of `to`.
void SendWrongGossip(Stage& stage, const std::string& channel, MachineIndex from, MachineIndex to, MachineIndex victim);

// Repeats `find` for a while, and reports the complaints that last.
using AwaitNoComplaints = std::function<void(const std::function<Complaints()>& find)>;

// Calls each service of `peer` as clients with and without rights, before and after it changes the channel's ACLs.
// Calls of the gateway name the organisation of `other`. It runs the world. The scenario must have applications.
void CheckClientAccess(Stage& stage, const std::string& channel, MachineIndex peer, MachineIndex other,
                       const AwaitNoComplaints& await);

}  // namespace grapevine::scenario
