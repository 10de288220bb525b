#include "spreading/request_budget.h"

#include <algorithm>
#include <chrono>

namespace grapevine::spreading {

void RequestBudget::Answered(const Mark& mark, std::uint64_t items, std::uint64_t bytes, base::SteadyTime now,
                             base::Duration round_trip) {
  using std::chrono::milliseconds;
  constexpr base::Duration kTimeInFlight = std::chrono::seconds(3);
  constexpr int kRoundTripsInFlight = 6;
  // A source that is slow to begin its answers must not be asked for single small items.
  constexpr std::uint64_t kLeastBytesInFlight = 256 * 1024;
  constexpr std::uint64_t kMillisecondsPerSecond = 1000;
  const auto in_milliseconds = [](base::Duration time) {
    return static_cast<std::uint64_t>(time / milliseconds(1)) + 1;
  };

  delivered_ += bytes;
  const std::uint64_t meanwhile = std::max(bytes, delivered_ - std::min(delivered_, mark.delivered));
  const std::uint64_t rate = meanwhile * kMillisecondsPerSecond / in_milliseconds(now - mark.sent);
  // The size rises at once and falls slowly.
  const std::uint64_t average = bytes / items + 1;
  item_bytes_ = std::max(average, (3 * item_bytes_ + average) / 4);
  const std::uint64_t in_flight =
      rate * in_milliseconds(kTimeInFlight + kRoundTripsInFlight * round_trip) / kMillisecondsPerSecond;
  items_ = std::max(in_flight, kLeastBytesInFlight) / item_bytes_ + 1;
}

}  // namespace grapevine::spreading
