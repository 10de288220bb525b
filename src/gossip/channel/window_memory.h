// What the windows of all channels of a peer hold together. Internal to the library.
#pragma once

#include <cstddef>

#include "base/observers.h"

namespace grapevine::channel {

// One executor. It must outlive the windows.
struct WindowMemory {
  std::size_t bytes = 0;
  base::Observers<> exceeded;  // Each channel is told when a block has taken `bytes` beyond the limit.
};

}  // namespace grapevine::channel
