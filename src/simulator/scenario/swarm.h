// Scenarios that chance makes: a network of any shape, and faults of some kinds that pass. Not of all kinds at once,
// since one may hide what another would show.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace grapevine::scenario {

// What the command line calls them.
inline constexpr std::string_view kSwarm = "swarm";

// Every tenth seed gives a consortium of 4 to 60 organisations; the others give at most four.
inline bool IsConsortiumSeed(std::uint64_t seed) { return seed % 10 == 0; }
// A third of the other seeds give applications, and organisations that often have one peer.
inline bool IsApplicationSeed(std::uint64_t seed) { return seed % 3 == 1 && !IsConsortiumSeed(seed); }

// A scenario file (reader.h). Equal seeds give equal files on every machine.
std::string DrawSwarm(std::uint64_t seed);

}  // namespace grapevine::scenario
