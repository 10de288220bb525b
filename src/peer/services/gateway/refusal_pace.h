// Keeps clients that repeat refused calls at once from spending the peer's processor on refusals.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "base/executor.h"

namespace grapevine::services {

// Refusals are immediate up to a rate, and spread out beyond it. One executor.
class RefusalPace {
 public:
  static constexpr int kBurst = 1000;
  static constexpr base::Duration kInterval = std::chrono::milliseconds(1);
  // These two bound the memory of the calls that wait for their refusal. Other calls are refused at once.
  static constexpr base::Duration kLongestDelay = std::chrono::seconds(5);
  static constexpr std::size_t kLargestRequest = std::size_t{8} << 10;

  // Returns how long to wait before a call with a request of this size is refused.
  base::Duration NextDelay(base::SteadyTime now, std::size_t request_bytes) {
    const base::SteadyTime due = std::max(last_due_, now - kBurst * kInterval) + kInterval;
    if (due - now > kLongestDelay || request_bytes > kLargestRequest) return {};
    last_due_ = due;
    return std::max(due - now, base::Duration::zero());
  }

 private:
  base::SteadyTime last_due_ = base::SteadyTime::min();
};

}  // namespace grapevine::services
