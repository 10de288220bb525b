#include "runtime/storage/reset_watch.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "follower/follower.h"
#include "node/node.h"
#include "runtime/peer.h"
#include "runtime/storage/data_folder.h"

namespace grapevine::runtime {

void ResetWatch::Begin(DataFolder& data, base::Workers& workers) {
  data_ = &data;
  workers_ = &workers;
  const auto channels = data.Channels();
  if (!channels) return;
  for (const std::string& channel : *channels) {
    const std::uint64_t height = data.ResetHeight(channel).value_or(0);
    if (height > 0) resets_[channel].height = height;
  }
}

void ResetWatch::Follow(const std::string& channel) {
  const auto reset = resets_.find(channel);
  if (reset == resets_.end()) return;
  node::ChannelPeer* const joined = peer_.node()->FindChannel(channel);
  if (joined == nullptr) return;
  follower::Follower* const follower = joined->follower();
  if (follower != nullptr) reset->second.next = follower->OnGrowth([this, channel] { Look(channel); });
  Look(channel);
}

// The mark goes before the channel counts as complete.
void ResetWatch::Look(const std::string& channel) {
  Reset& reset = resets_.at(channel);
  if (!IsComplete(channel, reset.height)) return;
  reset.next = workers_->Run(
      base::WorkKind::kDisk, [data = data_, channel] { return data->ForgetResetHeight(channel); },
      [this, channel](const base::Result<void>&) { resets_.erase(channel); });
}

// Where nothing is judged nobody relies on it either.
bool ResetWatch::IsComplete(const std::string& channel, std::uint64_t height) const {
  const follower::Follower* const follower = peer_.node()->FindChannel(channel)->follower();
  return follower == nullptr || follower->height() >= height ||
         follower->status().state == follower::FollowerState::kNotJudged;
}

bool ResetWatch::is_over() const {
  if (resets_.empty()) return true;
  auto channels = peer_.OpeningChannels();
  std::ranges::copy(peer_.Channels(), std::back_inserter(channels));
  return std::ranges::none_of(channels, [this](const std::string& channel) { return resets_.contains(channel); });
}

}  // namespace grapevine::runtime
