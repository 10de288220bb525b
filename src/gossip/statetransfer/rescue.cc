#include "statetransfer/rescue.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/backoff.h"
#include "channel/marks.h"

namespace grapevine::statetransfer {

namespace {
constexpr base::Duration kStallCheckInterval = std::chrono::milliseconds(500);
constexpr int kStalledAfterStateInfos = 2;
// Only the end of a rescue shows whether the peer has its orderers again.
constexpr base::Duration kMinRescueTime = std::chrono::minutes(2);
constexpr base::Duration kLongestRescuePause = std::chrono::minutes(4);
// A Fabric peer with default settings drops a block that is this far above its height.
constexpr std::uint64_t kMaxRescueLead = 20;
// A batch fits Fabric's window, so forwarded copies may overtake it.
constexpr std::uint64_t kRescueBatchBlocks = 10;
constexpr std::size_t kRescueBatchBytes = std::size_t{4} << 20;
// The lowest sibling may hold the others back only while they get so many leads in so many state info intervals.
constexpr std::uint64_t kMinPaceLeads = 4;
constexpr int kPaceStateInfos = 8;
}  // namespace

Rescue::Rescue(base::Environment environment, Parts parts, std::string channel, base::Duration state_info_interval,
               std::uint64_t buffer_blocks)
    : environment_(std::move(environment)),
      parts_(std::move(parts)),
      channel_(std::move(channel)),
      interval_(state_info_interval),
      max_lead_(std::clamp<std::uint64_t>(buffer_blocks, 1, kMaxRescueLead)),
      pushed_(environment_.metrics.GetCounter("gossip_statetransfer_rescue_blocks",
                                              "Blocks pushed to rescue stalled peers", {{"channel", channel_}})),
      timer_(environment_.executor.After(kStallCheckInterval, [this] { Check(); })) {
  if (auto* joined = parts_.gossip.FindChannel(channel_)) joined->state_infos().SetRole(channel::kRescueRole, true);
}

void Rescue::Check() {
  timer_ = environment_.executor.After(kStallCheckInterval, [this] { Check(); });
  ReadStateInfos();
  CheckSelf();
  for (auto& [id, sibling] : siblings_) CheckSibling(sibling);
  CheckPace();
  ReadNext();
}

void Rescue::ReadStateInfos() {
  channel::Channel* const joined = parts_.gossip.FindChannel(channel_);
  if (joined == nullptr || joined->left()) return siblings_.clear();
  std::erase_if(siblings_, [&](const auto& entry) { return joined->state_infos().Find(entry.first) == nullptr; });
  for (auto& [id, sibling] : siblings_) sibling.is_present = false;
  for (const gossip::Peer& peer : parts_.gossip.Peers()) {
    const auto height = parts_.gossip.IsInMyOrg(peer) ? joined->HeightOf(peer.pki_id) : std::nullopt;
    if (height.value_or(0) == 0) continue;
    const channel::ChannelMember* member = joined->state_infos().Find(peer.pki_id);
    Sibling& sibling = siblings_[peer.pki_id];
    sibling.endpoint = peer.endpoint;
    sibling.is_present = true;
    sibling.follows_trees = channel::FollowsTrees(member);
    sibling.is_rescuer = channel::HasRole(member, channel::kRescueRole);
    if (*height < sibling.height) Pause(sibling, "its height has decreased");
    if (std::exchange(sibling.height, *height) != *height) sibling.moved = Now();
    sibling.next = std::max(sibling.next, *height);
  }
}

void Rescue::CheckSelf() {
  const std::uint64_t height = parts_.ledger.height();
  const bool is_behind = std::ranges::any_of(
      siblings_, [&](const auto& entry) { return entry.second.is_present && entry.second.height > height; });
  if (std::exchange(own_.height, height) != height || !is_behind) own_.moved = Now();
  if (!own_.rescued && Now() - own_.moved >= interval_) {
    environment_.log.Warn("channel {}: stalled at height {}; fetching blocks from other peers", channel_, height);
    own_.rescued = Now();
    parts_.set_fetching(true);
  } else if (own_.rescued && !is_behind && Now() - *own_.rescued >= kMinRescueTime) {
    own_.rescued.reset();
    parts_.set_fetching(false);
  }
}

void Rescue::CheckSibling(Sibling& sibling) {
  const bool may_need_push = sibling.is_present && !sibling.is_rescuer;
  if (!may_need_push) sibling.rescued.reset();
  if (!may_need_push || sibling.height >= own_.height || (sibling.rescued && sibling.next == sibling.height)) {
    sibling.moved = Now();
  }
  const base::Duration timeout = kStalledAfterStateInfos * interval_;
  if (Now() - sibling.moved < timeout) {
    if (sibling.rescued && Now() - *sibling.rescued >= kMinRescueTime && own_.height <= sibling.height + max_lead_) {
      sibling.rescued.reset();
      sibling.failures = 0;
    }
    return;
  }
  if (sibling.rescued) return Pause(sibling, "it does not commit the pushed blocks");
  // Rescuers step in by order of PKI-ID, so one that only claims the role causes no more than a delay.
  const auto rank =
      std::count_if(siblings_.begin(), siblings_.lower_bound(parts_.gossip.Self().pki_id), [&](const auto& entry) {
        return entry.second.is_present && entry.second.is_rescuer && entry.second.height > sibling.height;
      });
  if (Now() - sibling.moved < (rank + 1) * timeout || Now() < sibling.paused_until) return;
  environment_.log.Warn("channel {}: {} is stalled at height {} of {}; pushing blocks to it", channel_,
                        sibling.endpoint, sibling.height, own_.height);
  sibling.rescued = sibling.moved = Now();
  sibling.next = sibling.height;
}

void Rescue::CheckPace() {
  std::size_t rescued = 0;
  std::uint64_t front = 0;
  for (const auto& [id, sibling] : siblings_) {
    if (!sibling.rescued || sibling.height > own_.height) continue;
    ++rescued;
    front = std::max(front, sibling.next);
  }
  if (rescued > 1 && front < own_.height && front < pace_from_ + kMinPaceLeads * max_lead_) {
    if (Now() - pace_since_ < kPaceStateInfos * interval_) return;
    // A stream that is slow because the channel is quiet holds no peer back.
    Sibling& lowest = *FindLowest();
    if (lowest.height + max_lead_ < own_.height) Pause(lowest, "it holds other stalled peers back");
  }
  pace_since_ = Now();
  pace_from_ = front;
}

void Rescue::Pause(Sibling& sibling, const std::string& reason) {
  const base::Duration pause =
      base::DoublingPause(sibling.failures++, kStalledAfterStateInfos * interval_, kLongestRescuePause);
  sibling.paused_until = Now() + pause;
  if (!std::exchange(sibling.rescued, std::nullopt)) return;
  environment_.log.Warn(
      "channel {}: not rescuing {} for {} s: {}; with peer.gossip.state.enabled it would fetch blocks itself", channel_,
      sibling.endpoint, pause / std::chrono::seconds(1), reason);
}

Rescue::Sibling* Rescue::FindLowest() {
  Sibling* lowest = nullptr;
  for (auto& [id, sibling] : siblings_) {
    if (sibling.rescued && (lowest == nullptr || sibling.height < lowest->height)) lowest = &sibling;
  }
  return lowest;
}

void Rescue::ReadNext() {
  const Sibling* const lowest = FindLowest();
  if (is_reading_ || lowest == nullptr) return;
  std::uint64_t first = own_.height;
  for (const auto& [id, sibling] : siblings_) {
    if (sibling.rescued) first = std::min(first, sibling.next);
  }
  const std::uint64_t end = std::min({own_.height, first + kRescueBatchBlocks, lowest->height + max_lead_});
  if (first >= end) return;
  is_reading_ = true;
  read_ = parts_.read_blocks(first, end - 1, kRescueBatchBytes,
                             [this, first](const base::Result<std::vector<base::Bytes>>& blocks) {
                               is_reading_ = false;
                               ReadStateInfos();  // A sibling may have lost its eligibility during the read.
                               if (blocks && !blocks->empty()) {
                                 for (std::size_t i = 0; i < blocks->size(); ++i) Push(first + i, (*blocks)[i]);
                               } else if (Sibling* const failed = FindLowest()) {
                                 Pause(*failed, blocks ? "this peer lacks its next block" : blocks.error().message);
                               }
                             });
}

// A Fabric peer that may stall next gets the block too. Otherwise it would get forwarded copies with gaps between them.
void Rescue::Push(std::uint64_t number, const base::Bytes& block) {
  std::vector<comm::RemotePeer> receivers;
  for (auto& [id, sibling] : siblings_) {
    if (!sibling.is_present || sibling.next != number || number - sibling.height >= max_lead_) continue;
    if (!sibling.rescued && sibling.follows_trees) continue;
    ++sibling.next;
    receivers.push_back({sibling.endpoint, id});
  }
  pushed_.Add(receivers.size());
  parts_.gossip.Send(wire::NewMessage(wire::DataMessage{.payload = {.number = number, .block = block}}, channel_),
                     receivers);
}

}  // namespace grapevine::statetransfer
