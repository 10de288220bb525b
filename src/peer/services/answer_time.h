// How long a client may take to read the answer of a call.
#pragma once

#include <chrono>
#include <cstddef>

#include "base/executor.h"

namespace grapevine::services {

// A client that reads fewer bytes in a second may be cut off.
inline constexpr std::size_t kSlowestClientRate = std::size_t{64} << 10;

// Returns the time after which a client is cut off, if it may take `least` for an empty answer.
inline base::Duration TimeToTakeAnswer(base::Duration least, std::size_t answer_bytes) {
  return least + std::chrono::seconds(answer_bytes / kSlowestClientRate);
}

}  // namespace grapevine::services
