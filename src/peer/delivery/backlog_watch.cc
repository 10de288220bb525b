#include "delivery/backlog_watch.h"

#include <algorithm>
#include <utility>

namespace grapevine::delivery {

namespace {
// A leader that seems to keep up asks for the newest header this seldom, and only while blocks arrive.
constexpr base::Duration kHeaderIntervalWhileLevel = 1min;
// An orderer that has sent nothing for so long has no further block.
constexpr base::Duration kSilenceOfLevelPeer = 4s;
// An orderer that does not know requests for headers sends the whole block, which must not fill the link.
constexpr std::size_t kMaxNewestHeaderBytes = 128UL << 10;
// A leader with so many heights due is late already.
constexpr std::size_t kMaxDueHeights = 8;
}  // namespace

void BacklogWatch::Look() {
  const base::StreamProgress progress = receiver_.progress();
  const bool has_advanced = std::exchange(next_, receiver_.received_up_to()) != receiver_.received_up_to();
  const bool has_received = std::exchange(bytes_, progress.received) != progress.received;
  const bool is_waiting = progress.arriving_size > 0 || !receiver_.reading();
  if (has_advanced && !due_.empty() && Now() - due_.front().since > kLateAfter) late_until_ = Now() + kLateAfter;
  while (!due_.empty() && due_.front().height <= next_) due_.pop_front();
  if (progress.arriving_size > 0) SeeBacklog(1);
  if (has_received || is_waiting) busy_ = Now();
  if (Now() - busy_ >= kSilenceOfLevelPeer) smallest_backlog_ = 0;
  if (!has_received) return;
  if (asked_ && Now() - *asked_ < (is_waiting || was_behind_ ? kLateAfter : kHeaderIntervalWhileLevel)) return;
  asked_ = Now();
  const OrdererStreamOptions newest{
      .headers_only = true, .max_message_bytes = kMaxNewestHeaderBytes, .from_newest = true};
  stream_.emplace(context_, address_, newest, *this).Read();
}

void BacklogWatch::SeeBacklog(std::uint64_t backlog) {
  if (!smallest_backlog_ || backlog <= *smallest_backlog_ || due_.size() == kMaxDueHeights) return;
  const std::uint64_t height = receiver_.received_up_to() + backlog - *smallest_backlog_;
  if (due_.empty() || due_.back().height < height) due_.push_back({.height = height, .since = Now()});
}

void BacklogWatch::OnBlock(std::uint64_t number, msp::Block /*block*/) {
  const std::uint64_t backlog = number + 1 - std::min(number + 1, receiver_.received_up_to());
  smallest_backlog_ = std::min(backlog, smallest_backlog_.value_or(backlog));
  was_behind_ = backlog > 0;
  SeeBacklog(backlog);
  stream_.reset();
}

}  // namespace grapevine::delivery
