#include "rpc/window_growth.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace grapevine::rpc {

namespace {
// A window is renewed only when half of it is used, and TCP may double its rate in the next round trip.
constexpr std::size_t kRoundTripsPerWindow = 4;

void ChangeShare(WindowBudget& budget, std::size_t before, std::size_t after) {
  budget.free_bytes = budget.free_bytes + before - after;
  if (budget.on_taken) budget.on_taken(static_cast<std::ptrdiff_t>(after) - static_cast<std::ptrdiff_t>(before));
}
}  // namespace

WindowGrowth::WindowGrowth(base::Executor& executor, const SessionLimits& limits, std::function<void()> changed)
    : executor_(executor),
      ordinary_(limits.stream_window_bytes),
      largest_(std::max(limits.max_grown_window_bytes, limits.stream_window_bytes)),
      budget_(limits.window_budget ? limits.window_budget : std::make_shared<WindowBudget>()),
      changed_(std::move(changed)) {}

WindowGrowth::~WindowGrowth() { ChangeShare(*budget_, taken_, 0); }

void WindowGrowth::Consumed(std::size_t bytes, base::Duration round_trip) {
  if (round_trip < kShortestRoundTrip) return;
  if (const base::SteadyTime now = executor_.Now(); now - round_began_ >= round_trip) {
    round_began_ = now;
    in_round_ = 0;
    if (taken_ == 0) busiest_round_ = 0;
  }
  in_round_ += bytes;
  busiest_round_ = std::max(busiest_round_, in_round_);
  // A stream leaves a quarter, so that the next one can grow too.
  const std::size_t allowed = std::min(Needed(), (taken_ + budget_->free_bytes) / 4 * 3);
  if (allowed > taken_) Resize(allowed);
}

std::size_t WindowGrowth::Needed() const {
  return std::clamp(std::bit_ceil(kRoundTripsPerWindow * busiest_round_), ordinary_, largest_) - ordinary_;
}

void WindowGrowth::Resize(std::size_t taken) {
  ChangeShare(*budget_, taken_, taken);
  if (std::exchange(taken_, taken) != taken) changed_();
  if (taken_ == 0) return;
  review_ = executor_.After(kReviewPeriod, [this] {
    Resize(std::min(taken_, Needed()));
    busiest_round_ = 0;
    in_round_ = 0;
  });
}

}  // namespace grapevine::rpc
