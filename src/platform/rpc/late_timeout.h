// A handshake is not failed for time in which this process did not run.
#pragma once

#include <chrono>

#include "base/executor.h"

namespace grapevine::rpc {

// A timeout that is handled this late shows that the process was suspended or stalled. It then starts again, once.
inline constexpr base::Duration kLateTimeout = std::chrono::milliseconds(500);

}  // namespace grapevine::rpc
