// Sizes the receive window of a stream by bandwidth times delay (docs/protocol/connections.md#flow-control).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "base/executor.h"
#include "rpc/options.h"

namespace grapevine::rpc {

// Measures what the consumer reads per round trip, so neither a slow consumer nor a slow sender gets a large window.
// One executor, which is borrowed.
class WindowGrowth {
 public:
  // The ordinary windows are enough for a shorter round trip.
  static constexpr base::Duration kShortestRoundTrip = 5ms;
  // What a stream has not needed for this long goes back to the budget.
  static constexpr base::Duration kReviewPeriod = 15s;

  // `changed` is called when bytes() has changed, within Consumed or as an event of its own.
  WindowGrowth(base::Executor& executor, const SessionLimits& limits, std::function<void()> changed);
  ~WindowGrowth();
  WindowGrowth(const WindowGrowth&) = delete;
  WindowGrowth& operator=(const WindowGrowth&) = delete;

  void Consumed(std::size_t bytes, base::Duration round_trip);
  // Returns the window that the stream should have.
  std::uint32_t bytes() const { return static_cast<std::uint32_t>(ordinary_ + taken_); }

 private:
  // Returns how much more than the ordinary window the busiest round trip of this period asks for.
  std::size_t Needed() const;
  void Resize(std::size_t taken);

  base::Executor& executor_;
  std::size_t ordinary_;
  std::size_t largest_;
  std::shared_ptr<WindowBudget> budget_;
  std::function<void()> changed_;
  std::size_t taken_ = 0;  // bytes of the budget
  base::SteadyTime round_began_{};
  std::size_t in_round_ = 0;
  std::size_t busiest_round_ = 0;
  base::Handle review_;
};

}  // namespace grapevine::rpc
