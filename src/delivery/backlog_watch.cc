#include "delivery/backlog_watch.h"

#include <algorithm>
#include <utility>

namespace grapevine::delivery {

namespace {
constexpr base::Duration kBacklogInterval = 15s;
// One rise may be a burst.
constexpr int kRisesOfGrowingBacklog = 2;
// A change of leader loses the block under way, so each leader delivers some before it counts as too slow.
constexpr std::uint64_t kBlocksBeforeTooSlow = 4;
// An orderer that does not know requests for headers sends the whole block, which must not fill the link.
constexpr std::size_t kMaxNewestHeaderBytes = 128UL << 10;
}  // namespace

BacklogWatch::BacklogWatch(const OrdererStreamContext& context, const OrdererAddress& address,
                           const BlockReceiver& receiver)
    : context_(context), address_(address), receiver_(receiver), first_(receiver.received_up_to()) {
  Ask();
}

bool BacklogWatch::is_growing() const {
  return rises_ >= kRisesOfGrowingBacklog && receiver_.received_up_to() - first_ >= kBlocksBeforeTooSlow;
}

void BacklogWatch::Ask() {
  const OrdererStreamOptions newest{
      .headers_only = true, .max_message_bytes = kMaxNewestHeaderBytes, .from_newest = true};
  stream_.emplace(context_, address_, newest, *this).Read();
  next_ = context_.environment.executor.After(kBacklogInterval, [this] { Ask(); });
}

void BacklogWatch::OnBlock(std::uint64_t number, msp::Block /*block*/) {
  const std::uint64_t before = std::exchange(backlog_, number - std::min(number, receiver_.received_up_to()));
  if (backlog_ > before) ++rises_;
  if (backlog_ < before) rises_ = 0;
  stream_.reset();
}

}  // namespace grapevine::delivery
