#include "statetransfer/leader_push.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "base/inspection.h"
#include "channel/marks.h"

namespace grapevine::statetransfer {

namespace {
// So many blocks within this time are a backlog, also on a stream that has not been interrupted.
constexpr std::size_t kBurstBlocks = 10;
constexpr base::Duration kBurstTime = std::chrono::milliseconds(100);
// Fewer waiting blocks are only jitter, and do not prolong the pacing.
constexpr std::uint64_t kMinBacklogBlocks = 4;
constexpr base::Duration kSentSampleTime = std::chrono::seconds(1);
// A static leader that restarts has its backlog before it knows its followers.
constexpr base::Duration kSiblingWait = std::chrono::seconds(30);
constexpr base::Duration kSiblingCheckInterval = std::chrono::milliseconds(100);
}  // namespace

LeaderPush::LeaderPush(base::Environment environment, PacedSender::Parts parts, std::function<bool()> may_push)
    : environment_(std::move(environment)),
      parts_(std::move(parts)),
      may_push_(std::move(may_push)),
      sender_(environment_, parts_,
              {.send = [this](std::uint64_t number, const msp::Block& block) { Send(number, block); },
               .dropped = [this](const comm::RemotePeer& peer, const std::string& reason) { GiveUp(peer, reason); }}),
      awaits_siblings_until_(Now() + kSiblingWait) {}

void LeaderPush::Push(std::uint64_t number, const msp::Block& block) {
  channel::Channel* const joined = parts_.gossip.FindChannel(parts_.channel);
  if (joined == nullptr) return;
  if (!joined->blocks().is_sponsor()) return joined->blocks().Publish(number, block);
  if (early_begin_ || (Now() < awaits_siblings_until_ && !FindHighestSibling(*joined))) {
    early_begin_ = early_begin_.value_or(number);
    early_end_ = number + 1;
    return SendEarlyBlocks();
  }
  awaits_siblings_until_ = Now();
  GRAPEVINE_INVARIANT(number >= sender_.next());
  arrivals_.push_back(Now());
  if (arrivals_.size() > kBurstBlocks) arrivals_.pop_front();
  if (arrivals_.size() == kBurstBlocks && Now() - arrivals_.front() <= kBurstTime) ExpectBacklog();
  if (sender_.unsent() == 0 && sender_.next() != number) Begin(*joined, number);
  if (Now() < paced_until_ || sender_.next() < number) {
    if (!AddFollowers(*joined) && sender_.unsent() == 0) sender_.Seek(number);
  } else {
    sender_.Clear();
    given_up_.clear();
  }
  sender_.Offer(number, block);
}

std::optional<std::uint64_t> LeaderPush::FindHighestSibling(const channel::Channel& joined) const {
  std::optional<std::uint64_t> highest;
  for (const spreading::Peer& peer : parts_.gossip.Peers()) {
    if (parts_.gossip.IsInMyOrg(peer)) highest = std::max(highest, joined.HeightOf(peer.pki_id));
  }
  return highest;
}

// Sends the early blocks once a sibling is known or the wait is over.
void LeaderPush::SendEarlyBlocks() {
  channel::Channel* const joined = parts_.gossip.FindChannel(parts_.channel);
  if (joined == nullptr || !early_begin_) return;
  if (Now() < awaits_siblings_until_ && !FindHighestSibling(*joined)) {
    sibling_timer_ = environment_.executor.After(kSiblingCheckInterval, [this] { SendEarlyBlocks(); });
    return;
  }
  const std::uint64_t first = *early_begin_;
  early_begin_.reset();
  awaits_siblings_until_ = Now();
  Begin(*joined, first);
  if (!AddFollowers(*joined)) {
    pushes_from_ = early_end_;
    sender_.Seek(early_end_ - std::min(early_end_ - first, kFabricWindowBlocks));
  }
  sender_.SendUpTo(early_end_);
}

// Continues with the first block that neither gossip nor any sibling has had, because the last leader may have ended in
// the middle of a backlog.
void LeaderPush::Begin(channel::Channel& joined, std::uint64_t number) {
  due_ = std::max(due_, std::min(number, FindHighestSibling(joined).value_or(number)));
  sender_.Seek(std::min(number, std::max({due_, sender_.next(), joined.blocks().window_end()})));
}

void LeaderPush::UpdateDue() {
  const base::Duration delay = kStalledAfterStateInfos * parts_.state_info_interval + kSentSampleTime;
  for (; !sent_.empty() && Now() - sent_.front().since > delay; sent_.pop_front()) {
    due_ = std::max(due_, sent_.front().end);
  }
}

// Makes the sender wait for the siblings that depend on push and have kept up so far. Returns whether there are any.
bool LeaderPush::AddFollowers(channel::Channel& joined) {
  UpdateDue();
  bool has_any = false;
  for (const spreading::Peer& peer : parts_.gossip.Peers()) {
    const auto height = parts_.gossip.IsInMyOrg(peer) ? joined.HeightOf(peer.pki_id) : std::nullopt;
    if (!height || *height < due_ - std::min(due_, kFabricWindowBlocks) || given_up_.contains(peer.pki_id)) continue;
    const std::uint64_t mark = channel::NonceOf(joined.state_infos().Find(peer.pki_id)) & channel::kMarkBits;
    if (mark == channel::kStateTransferNonce) continue;
    sender_.Add(peer.pki_id, *height);
    has_any = true;
  }
  return has_any;
}

void LeaderPush::Send(std::uint64_t number, const msp::Block& block) {
  channel::Channel* const joined = parts_.gossip.FindChannel(parts_.channel);
  if (joined == nullptr || !may_push_()) return sender_.Clear();
  if (number < pushes_from_) return joined->blocks().Keep(number, block);
  if (sent_.empty() || Now() - sent_.back().since >= kSentSampleTime) sent_.push_back({.since = Now()});
  sent_.back().end = number + 1;
  UpdateDue();
  if (sender_.unsent() >= kMinBacklogBlocks) {
    base::MarkRecovery("paced-backlog");
    ExpectBacklog();
    AddFollowers(*joined);
  }
  joined->blocks().Publish(number, block);
}

void LeaderPush::GiveUp(const comm::RemotePeer& peer, const std::string& reason) {
  if (sender_.unsent() == 0) return;
  given_up_.insert(*peer.pki_id);
  environment_.log.Info("channel {}: pushing on without waiting for {}: {}; it may need peer.gossip.state.enabled",
                        parts_.channel, peer.endpoint, reason);
}

}  // namespace grapevine::statetransfer
