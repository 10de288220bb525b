#include "base/progress.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

namespace grapevine::base {
namespace {

constexpr int kSamplesPerTimeout = 4;
// Keeps sums of times far from the end of Duration's range.
constexpr std::chrono::duration<double> kLongestTransfer = std::chrono::years(1);

class ExtendedDeadline {
 public:
  ExtendedDeadline(Executor& executor, Duration timeout, std::move_only_function<std::uint64_t()> moved, Task expired)
      : executor_(executor),
        timeout_(timeout),
        moved_(std::move(moved)),
        expired_(std::move(expired)),
        count_(moved_()),
        left_(timeout) {
    SampleLater();
  }

 private:
  void SampleLater() {
    const Duration step = std::min(left_, timeout_ / kSamplesPerTimeout + Duration(1));
    timer_ = executor_.After(step, [this, since = executor_.Now()] { Sample(executor_.Now() - since); });
  }

  void Sample(Duration elapsed) {
    const std::uint64_t before = std::exchange(count_, moved_());
    left_ -= elapsed;
    if (count_ > before) left_ += std::min(TransferTime(count_ - before), timeout_ - left_);
    if (left_ > Duration::zero()) return SampleLater();
    std::exchange(expired_, nullptr)();
  }

  Executor& executor_;
  Duration timeout_;
  std::move_only_function<std::uint64_t()> moved_;
  Task expired_;
  std::uint64_t count_;
  Duration left_;
  Handle timer_;
};

}  // namespace

Duration TransferTime(std::uint64_t bytes, std::uint64_t rate) {
  const std::chrono::duration<double> time(static_cast<double>(bytes) / static_cast<double>(rate));
  return std::chrono::duration_cast<Duration>(std::min(time, kLongestTransfer));
}

Handle ProgressDeadline(Executor& executor, Duration timeout, std::move_only_function<std::uint64_t()> moved,
                        Task expired) {
  auto deadline = std::make_unique<ExtendedDeadline>(executor, timeout, std::move(moved), std::move(expired));
  return Handle([deadline = std::move(deadline)]() mutable { deadline.reset(); });
}

}  // namespace grapevine::base
