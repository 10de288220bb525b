// Gives worker threads more of jemalloc's arenas than the program starts with, so that they wait less for its locks.
#pragma once

#include <cstddef>

namespace grapevine::runtime {

// Call it once at the start of a thread. The threads that do so take turns among one arena for every two processors.
// It does nothing without jemalloc, or if that has so many arenas by itself.
void JoinAllocatorArena(std::size_t processors);

}  // namespace grapevine::runtime
