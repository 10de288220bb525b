// Starts the threads on which connections can run TLS and HTTP/2.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "base/crossing.h"
#include "base/io_loop.h"
#include "base/result.h"

namespace grapevine::runtime {

// Starts `count` threads, named io-0, io-1 and so on, each with an event loop. A thread lives as long as its crossing
// has an owner. The last owner must be on `main`; it blocks until the thread has run all tasks that were sent to it.
// Fails with kExhausted if the system gives no more threads.
base::Result<std::vector<std::shared_ptr<base::Crossing>>> StartIoThreads(base::IoLoop& main, std::size_t count);

}  // namespace grapevine::runtime
