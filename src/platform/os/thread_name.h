// Names threads for top, perf and debuggers.
#pragma once

#include <pthread.h>

namespace grapevine::runtime {

// Names the calling thread, and the threads that it starts. Linux ignores a name of more than 15 characters.
inline void NameThisThread(const char* name) { pthread_setname_np(pthread_self(), name); }

}  // namespace grapevine::runtime
