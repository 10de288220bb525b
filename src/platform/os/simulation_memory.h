// How the allocator serves a process that simulates a network.
#pragma once

namespace grapevine::runtime {

// A simulated network is millions of small objects, which are touched in no order: with huge pages the processor finds
// most of them without walking through page tables, and with more than seven free blocks of each size at hand a burst
// of messages does not make the allocator split and join them. glibc takes this from the environment only, before
// main(): the program is started again, in the same process and with the same arguments. Returns if that is done or
// cannot be done, and if the user has set GLIBC_TUNABLES. Call it first in main().
void TuneForSimulation(char** argv);

}  // namespace grapevine::runtime
