// How far a channel was a while ago. Internal to the library.
#pragma once

#include <cstdint>

#include "base/executor.h"
#include "committer/channel_view.h"

namespace grapevine::services {

// Peers say how far they are each few seconds only: a peer that had these blocks then may have the newest ones by now.
class SettledHeight {
 public:
  // `executor` and the channel are borrowed and must outlive this object.
  SettledHeight(const base::Executor& executor, const committer::ChannelView& channel)
      : executor_(executor),
        channel_(channel),
        sampled_at_(executor.Now()),
        sample_(channel.height()),
        settled_(sample_) {}

  // Returns the height of 10 to 30 s ago if it has been asked for since then, otherwise the current height.
  std::uint64_t Get() {
    const base::Duration age = executor_.Now() - sampled_at_;
    if (age >= kAge) {
      settled_ = age < 2 * kAge ? sample_ : channel_.height();
      sample_ = channel_.height();
      sampled_at_ = executor_.Now();
    }
    return settled_;
  }

 private:
  static constexpr base::Duration kAge = std::chrono::seconds(10);

  const base::Executor& executor_;
  const committer::ChannelView& channel_;
  base::SteadyTime sampled_at_;
  std::uint64_t sample_;
  std::uint64_t settled_;
};

}  // namespace grapevine::services
