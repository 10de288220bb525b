// The recent rate of a count of bytes.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <utility>

#include "base/executor.h"

namespace grapevine::delivery {

// Its owner samples the count several times per period.
class RateMeter {
 public:
  explicit RateMeter(base::Duration period) : period_(period) {}

  // A count that falls begins a new measurement.
  void Sample(base::SteadyTime now, std::uint64_t count) {
    if (!samples_.empty() && count < samples_.back().second) samples_.clear();
    samples_.emplace_back(now, count);
    while (samples_.size() > 2 && now - samples_.front().first > period_) samples_.pop_front();
  }

  std::uint64_t bytes_per_second() const {
    if (samples_.empty() || samples_.back().first == samples_.front().first) return 0;
    const std::chrono::duration<double> time = samples_.back().first - samples_.front().first;
    return static_cast<std::uint64_t>(static_cast<double>(samples_.back().second - samples_.front().second) /
                                      time.count());
  }

 private:
  base::Duration period_;
  std::deque<std::pair<base::SteadyTime, std::uint64_t>> samples_;
};

}  // namespace grapevine::delivery
