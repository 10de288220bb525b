// How the program uses glibc's allocator. Programs that embed the libraries choose for themselves.
#pragma once

namespace grapevine::app {

// Call it before any thread is started. A simulation keeps the settings of runtime/platform/simulation_memory.h.
void TuneHeaps(bool is_simulation);

}  // namespace grapevine::app
