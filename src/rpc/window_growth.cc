#include "rpc/window_growth.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace grapevine::rpc {

namespace {
// A window is renewed only when half of it is used, and TCP may double its rate in the next round trip.
constexpr std::size_t kRoundTripsPerWindow = 4;
}  // namespace

WindowGrowth::WindowGrowth(base::Executor& executor, const SessionLimits& limits, std::function<void()> changed)
    : executor_(executor),
      ordinary_(limits.stream_window_bytes),
      largest_(std::max(limits.max_grown_window_bytes, limits.stream_window_bytes)),
      budget_(limits.window_budget ? limits.window_budget : std::make_shared<WindowBudget>()),
      changed_(std::move(changed)) {}

WindowGrowth::~WindowGrowth() { budget_->free_bytes += taken_; }

void WindowGrowth::Consumed(std::size_t bytes, base::Duration round_trip) {
  if (round_trip < kShortestRoundTrip) return;
  if (const base::SteadyTime now = executor_.Now(); now - round_began_ >= round_trip) {
    round_began_ = now;
    in_round_ = 0;
    if (taken_ == 0) busiest_round_ = 0;
  }
  in_round_ += bytes;
  busiest_round_ = std::max(busiest_round_, in_round_);
  // A stream leaves as much as it takes, so that the next one can grow too.
  const std::size_t allowed = std::min(Needed(), (taken_ + budget_->free_bytes) / 2);
  if (allowed > taken_) Resize(allowed);
}

std::size_t WindowGrowth::Needed() const {
  return std::clamp(std::bit_ceil(kRoundTripsPerWindow * busiest_round_), ordinary_, largest_) - ordinary_;
}

void WindowGrowth::Resize(std::size_t taken) {
  budget_->free_bytes = budget_->free_bytes + taken_ - taken;
  if (std::exchange(taken_, taken) != taken) changed_();
  if (taken_ == 0) return;
  review_ = executor_.After(kReviewPeriod, [this] {
    Resize(std::min(taken_, Needed()));
    busiest_round_ = 0;
    in_round_ = 0;
  });
}

}  // namespace grapevine::rpc
