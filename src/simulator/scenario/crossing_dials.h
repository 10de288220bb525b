// Simulates pairs of peers that dial each other at the same instant (docs/protocol/connections.md#crossing-dials).
#pragma once

#include <cstddef>
#include <cstdint>

#include "scenario/scenario.h"

namespace grapevine::scenario {

struct CrossingLosses {
  std::size_t connections = 0;  // pairs that are left without a stream
  std::size_t messages = 0;     // Each pair sends two.
};

// Both peers of a pair have Grapevine's communication layer, or are models of Fabric's. Each sends one message.
CrossingLosses CrossDials(Program program, std::size_t pairs, std::uint64_t seed);

}  // namespace grapevine::scenario
