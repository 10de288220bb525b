// Pauses between attempts that grow with each failure. Pure functions.
#pragma once

#include <cstdint>

#include "base/executor.h"

namespace grapevine::base {

// Returns `first` x 2^doublings, but at most `longest` and at least `first`.
inline Duration DoublingPause(std::uint64_t doublings, Duration first, Duration longest) {
  Duration pause = first;
  for (; doublings > 0 && pause < longest; --doublings) pause = pause > longest / 2 ? longest : pause * 2;
  return pause;
}

}  // namespace grapevine::base
