#include "statetransfer/rescue.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "base/inspection.h"
#include "channel/marks.h"

namespace grapevine::statetransfer {

namespace {
constexpr base::Duration kStallCheckInterval = std::chrono::milliseconds(500);
// Only the end of a rescue shows whether the peer has its orderers again.
constexpr base::Duration kMinRescueTime = std::chrono::minutes(2);
constexpr base::Duration kLongestRescuePause = std::chrono::minutes(4);
}  // namespace

Rescue::Rescue(base::Environment environment, PacedSender::Parts parts, std::function<void(bool is_on)> set_fetching)
    : environment_(std::move(environment)),
      parts_(std::move(parts)),
      set_fetching_(std::move(set_fetching)),
      sender_(environment_, parts_,
              {.send = [this](std::uint64_t number, const msp::Block& block) { Push(number, block); },
               .dropped = [this](const comm::RemotePeer& peer, const std::string& why) { Pause(*peer.pki_id, why); }}),
      pushed_(environment_.metrics.GetCounter("gossip_statetransfer_rescue_blocks",
                                              "Blocks pushed to rescue stalled peers", {{"channel", parts_.channel}})),
      timer_(environment_.executor.After(kStallCheckInterval, [this] { Check(); })) {
  if (auto* joined = parts_.gossip.FindChannel(parts_.channel))
    joined->state_infos().SetRole(channel::kRescueRole, true);
}

void Rescue::Check() {
  timer_ = environment_.executor.After(kStallCheckInterval, [this] { Check(); });
  ReadStateInfos();
  CheckSelf();
  for (auto& [id, sibling] : siblings_) CheckSibling(id, sibling);
  IsRescuing() ? sender_.SendUpTo(own_.height) : sender_.Clear();
}

bool Rescue::IsRescuing() const {
  return std::ranges::any_of(siblings_, [](const auto& entry) { return entry.second.rescued.has_value(); });
}

void Rescue::ReadStateInfos() {
  channel::Channel* const joined = parts_.gossip.FindChannel(parts_.channel);
  if (joined == nullptr || joined->left()) return siblings_.clear();
  std::erase_if(siblings_, [&](const auto& entry) { return joined->state_infos().Find(entry.first) == nullptr; });
  for (auto& [id, sibling] : siblings_) sibling.is_present = false;
  for (const spreading::Peer& peer : parts_.gossip.Peers()) {
    const auto height = parts_.gossip.IsInMyOrg(peer) ? joined->HeightOf(peer.pki_id) : std::nullopt;
    if (height.value_or(0) == 0) continue;
    const channel::ChannelMember* member = joined->state_infos().Find(peer.pki_id);
    Sibling& sibling = siblings_[peer.pki_id];
    sibling.endpoint = peer.endpoint;
    sibling.is_present = true;
    sibling.follows_trees = channel::FollowsTrees(member);
    sibling.is_rescuer = channel::HasRole(member, channel::kRescueRole);
    const std::uint64_t incarnation = member->timestamp.incarnation;
    if (std::exchange(sibling.incarnation, incarnation) != incarnation) sibling.is_supplied = false;
    if (*height < sibling.height) Pause(peer.pki_id, "its height has decreased");
    if (std::exchange(sibling.height, *height) != *height) sibling.moved = Now();
    sibling.next = std::max(sibling.next, *height);
  }
}

void Rescue::CheckSelf() {
  const std::uint64_t height = parts_.ledger.height();
  const bool is_behind = std::ranges::any_of(
      siblings_, [&](const auto& entry) { return entry.second.is_present && entry.second.height > height; });
  if (std::exchange(own_.height, height) != height || !is_behind) own_.moved = Now();
  if (!own_.rescued && Now() - own_.moved >= parts_.state_info_interval) {
    environment_.log.Warn("channel {}: stalled at height {}; fetching blocks from other peers", parts_.channel, height);
    own_.rescued = Now();
    set_fetching_(true);
  } else if (own_.rescued && !is_behind && Now() - *own_.rescued >= kMinRescueTime) {
    own_.rescued.reset();
    set_fetching_(false);
  }
}

void Rescue::CheckSibling(const wire::PkiId& id, Sibling& sibling) {
  const bool may_need_push = sibling.is_present && !sibling.is_rescuer;
  if (!may_need_push || sibling.height >= own_.height) sibling.moved = Now();
  if (sibling.rescued) {
    const bool has_caught_up = sender_.unsent() <= kFabricWindowBlocks;
    const bool is_done = has_caught_up && Now() - *sibling.rescued >= kMinRescueTime;
    if (may_need_push && !is_done) return sender_.Add(id, sibling.height);
    if (is_done) sibling.failures = 0;
    sibling.rescued.reset();
    return sender_.Remove(id);
  }
  const base::Duration timeout = kStalledAfterStateInfos * parts_.state_info_interval;
  if (Now() - sibling.moved < timeout) return;
  // Rescuers step in by order of PKI-ID, so one that only claims the role causes no more than a delay.
  const auto rank =
      std::count_if(siblings_.begin(), siblings_.lower_bound(parts_.gossip.Self().pki_id), [&](const auto& entry) {
        return entry.second.is_present && entry.second.is_rescuer && entry.second.height > sibling.height;
      });
  if (Now() - sibling.moved < (rank + 1) * timeout || Now() < sibling.paused_until) return;
  environment_.log.Warn("channel {}: {} is stalled at height {} of {}; pushing blocks to it", parts_.channel,
                        sibling.endpoint, sibling.height, own_.height);
  base::MarkRecovery("rescue-push");
  sender_.Seek(IsRescuing() ? std::min(sender_.next(), sibling.height) : sibling.height);
  sender_.Add(id, sibling.height);
  sibling.rescued = sibling.moved = Now();
  sibling.next = sibling.height;
}

void Rescue::Pause(const wire::PkiId& id, const std::string& reason) {
  sender_.Remove(id);
  Sibling& sibling = siblings_[id];
  const base::Duration pause = base::DoublingPause(
      sibling.failures++, kStalledAfterStateInfos * parts_.state_info_interval, kLongestRescuePause);
  sibling.paused_until = Now() + pause;
  if (!std::exchange(sibling.rescued, std::nullopt)) return;
  if (!IsRescuing()) sender_.Clear();
  environment_.log.Warn(
      "channel {}: not rescuing {} for {} s: {}; with peer.gossip.state.enabled it would fetch blocks itself",
      parts_.channel, sibling.endpoint, pause / std::chrono::seconds(1), reason);
}

// A Fabric peer that may stall next gets the block too. Otherwise it would get forwarded copies with gaps between them.
void Rescue::Push(std::uint64_t number, const msp::Block& block) {
  const channel::Channel* const joined = parts_.gossip.FindChannel(parts_.channel);
  if (joined == nullptr || joined->left()) return;
  std::vector<comm::RemotePeer> receivers;
  for (auto& [id, sibling] : siblings_) {
    sibling.next = std::max(sibling.next, sender_.HeightOf(id));
    if (!sibling.is_present || sibling.next != number || !joined->IsEligible(id)) continue;
    if (!sibling.rescued && (sibling.follows_trees || Now() < sibling.paused_until)) continue;
    sender_.Add(id, sibling.height);
    sibling.is_supplied = true;
    ++sibling.next;
    receivers.push_back({sibling.endpoint, id});
  }
  if (receivers.empty()) return;
  pushed_.Add(receivers.size());
  parts_.gossip.Send(wire::NewMessage(wire::DataMessage{.payload = {.number = number, .block = block}}, parts_.channel),
                     receivers);
}

std::string Rescue::trouble() const {
  std::vector<base::Endpoint> supplied;
  for (const auto& [id, sibling] : siblings_) {
    if (sibling.is_supplied && !sibling.follows_trees) supplied.push_back(sibling.endpoint);
  }
  if (supplied.empty()) return {};
  return fmt::format(
      "grapevine.gossip.rescue has supplied these Fabric peers: {}; restart them once they can reach an orderer, and "
      "before this peer stops, because Fabric 3 may reject the orderers' blocks until then",
      fmt::join(supplied, ", "));
}

}  // namespace grapevine::statetransfer
