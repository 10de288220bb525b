// Pauses between attempts to reach the ordering service (docs/protocol/ordering-service.md#failures).
//
// Pure functions.
#pragma once

#include <cstdint>

#include "base/backoff.h"

namespace grapevine::delivery {

// Returns the pause after `failures` (at least 1) in a row: 100 ms x 1.2^(failures - 1) in whole milliseconds, at most
// `longest`. More than three days count as three days.
base::Duration GrowingPause(std::uint64_t failures, base::Duration longest);

using base::DoublingPause;

}  // namespace grapevine::delivery
