// Scenarios that chance makes: a network of any shape, and faults of some kinds that pass. Not of all kinds at once,
// since one may hide what another would show.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace grapevine::scenario {

// What the command line calls them.
inline constexpr std::string_view kSwarm = "swarm";

// Every tenth seed gives a consortium of 4 to 60 organisations; the others give at most three, with nine peers in all.
inline bool IsConsortiumSeed(std::uint64_t seed) { return seed % 10 == 0; }

// A scenario file (reader.h). Equal seeds give equal files on every machine.
std::string DrawSwarm(std::uint64_t seed);

}  // namespace grapevine::scenario
