// Lets a command outlast a burst at an orderer.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "client/waiter.h"
#include "delivery/full_orderer.h"

namespace grapevine::tools {

inline constexpr base::Duration kMaxWaitAtFullOrderer = std::chrono::seconds(10);

// Runs `send` again, after growing pauses, for as long as it returns that an orderer was full and the time lasts.
inline void RepeatWhileFull(Waiter& waiter, const std::function<bool()>& send) {
  const base::SteadyTime end = waiter.loop().Now() + kMaxWaitAtFullOrderer;
  for (std::uint64_t repeats = 0; send() && waiter.loop().Now() < end; ++repeats) {
    (void)waiter.Until([] { return false; }, delivery::PauseAtFullOrderer(repeats), "room at the orderer");
    if (waiter.is_interrupted()) return;
  }
}

}  // namespace grapevine::tools
