// Tells how a running peer differs from one that is idle and has never met a fault.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "scenario/inspection_meter.h"

namespace grapevine::scenario {

// Adds the work that the peer holds, and the troubles that it shows.
void FindUnfinishedWork(const Stage& stage, const Stage::Machine& machine, Complaints& found);
// Adds what is wrong in the peer's view of a channel: its members, their endpoints, heights and chaincodes, and its
// leader.
void FindWrongViews(const Stage& stage, const Stage::Machine& machine, const std::string& channel, Complaints& found);
// Returns the counters that stand still at an idle peer, such as that of messages refused for lack of room.
std::map<std::string, std::uint64_t> ReadFaultCounters(const Stage::Machine& machine);

}  // namespace grapevine::scenario
