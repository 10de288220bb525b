#include "node/leading/leader_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/backoff.h"
#include "delivery/backlog_watch.h"

namespace grapevine::node {

namespace {
constexpr base::Duration kPauseAfterEmptyTrial = std::chrono::seconds(30);
constexpr base::Duration kFirstPauseBetweenTrials = std::chrono::minutes(2);
constexpr base::Duration kLongestPauseBetweenTrials = std::chrono::minutes(4);
// An orderer that only takes a share of this node's own line cannot be this many times as fast.
constexpr std::uint64_t kOrdererWinsByFactor = 2;
// A leader that has lost counts again when it has not been seen in the middle of a message for so many alive
// thresholds. That lets it concede first. The time doubles with each loss, for leaders that never concede, as Fabric's.
constexpr int kThresholdsOfIgnoring = 6;
constexpr base::Duration kLongestIgnoring = std::chrono::hours(1);
constexpr base::Duration kMemoryOfLosses = std::chrono::hours(24);
}  // namespace

LeaderWatch::LeaderWatch(Parts parts, base::Duration interval, base::Duration alive_threshold)
    : parts_(std::move(parts)), interval_(interval), alive_threshold_(alive_threshold), meter_(delivery::kLateAfter) {}

bool LeaderWatch::IsSending(const wire::PkiId& peer) const {
  return std::ranges::any_of(parts_.gossip.comm().ArrivalsFrom(peer),
                             [&](const comm::Arrival& arrival) { return arrival.channel == parts_.context.channel; });
}

bool LeaderWatch::has_left_leader() const {
  return std::ranges::any_of(losers_, [](const auto& entry) { return entry.second.is_ignored; });
}

bool LeaderWatch::follows_successor() const {
  const wire::PkiId leader = parts_.election.leader();
  const auto loser = losers_.find(leader);
  return leader != wire::PkiId() && (loser == losers_.end() || !loser->second.is_ignored);
}

std::optional<wire::PkiId> LeaderWatch::FindAwaited() const {
  if (has_left_leader()) return std::nullopt;
  // A slow leader's late declarations make this node lead for moments. The wait goes on through them.
  const bool leads = parts_.election.is_leader();
  if (leads && waited_ == base::Duration::zero()) return std::nullopt;
  const comm::Comm& comm = parts_.gossip.comm();
  if (const wire::PkiId leader = parts_.election.leader(); !leads && leader != wire::PkiId()) {
    const bool is_overdue = Now() - parts_.election.last_declaration() > alive_threshold_;
    if (is_overdue ? comm.IsArriving(leader) : IsSending(leader)) return leader;
    return std::nullopt;
  }
  for (const spreading::Peer& peer : parts_.gossip.Peers()) {
    if (parts_.gossip.IsInMyOrg(peer) && comm.IsArriving(peer.pki_id)) {
      return peer.pki_id;
    }
  }
  return std::nullopt;
}

bool LeaderWatch::AreOthersAhead(const wire::PkiId& leader) const {
  const channel::Channel* channel = parts_.gossip.FindChannel(parts_.context.channel);
  std::size_t followers = 0;
  std::size_t ahead = 0;
  for (const spreading::Peer& peer : parts_.gossip.Peers()) {
    if (channel == nullptr || peer.pki_id == leader || !parts_.gossip.IsInMyOrg(peer)) continue;
    const auto height = channel->HeightOf(peer.pki_id);
    if (height) ++followers;
    if (height.value_or(0) > parts_.blocks.next()) ++ahead;
  }
  return ahead > 0 && 2 * ahead >= followers;
}

void LeaderWatch::Look() {
  Forgive();
  if (trial_ && trial_->result()) EndTrial();
  const std::optional<wire::PkiId> awaited = FindAwaited();
  const bool was_waiting = std::exchange(is_waiting_, awaited.has_value());
  if (!awaited) {
    if (!was_waiting) waited_ = base::Duration::zero();  // one look may fall between two messages
    return;
  }
  // A peer that keeps up may be in the middle of another block at every look. Blocks that it has pulled itself do not
  // speak for the leader.
  has_led_ = parts_.election.is_leader() || (has_led_ && waited_ > base::Duration::zero());
  if (waited_ == base::Duration::zero() || (!has_led_ && parts_.blocks.next() >= due_height_)) {
    const channel::Channel* channel = parts_.gossip.FindChannel(parts_.context.channel);
    const std::uint64_t advertised = channel != nullptr ? channel->HeightOf(*awaited).value_or(0) : 0;
    due_height_ = std::max(advertised, parts_.blocks.next() + 1);
    waited_ = base::Duration::zero();
    meter_ = delivery::RateMeter(delivery::kLateAfter);
  }
  waited_ = std::min(waited_ + interval_, delivery::kLateAfter);
  std::uint64_t received = 0;
  for (const comm::PeerState& peer : parts_.gossip.comm().Peers()) received += peer.received_bytes;
  meter_.Sample(Now(), received);
  if (!trial_ && waited_ == delivery::kLateAfter && Now() >= next_trial_ && meter_.bytes_per_second() > 0) {
    BeginTrial(*awaited);
  }
}

void LeaderWatch::BeginTrial(const wire::PkiId& leader) {
  const std::vector<delivery::OrdererAddress> orderers = parts_.find_orderers();
  if (orderers.empty() || parts_.election.is_leader() || AreOthersAhead(leader)) return;
  tried_leader_ = leader;
  rate_before_trial_ = meter_.bytes_per_second();
  trial_.emplace(parts_.context, parts_.blocks, orderers[parts_.context.environment.random.Below(orderers.size())],
                 parts_.blocks.next());
}

void LeaderWatch::EndTrial() {
  const delivery::OrdererTrial::Result orderer = *trial_->result();
  trial_.reset();
  if (orderer.bytes_per_second <= kOrdererWinsByFactor * rate_before_trial_) {
    // A trial that has brought nothing has cost nothing.
    next_trial_ = Now() + (orderer.bytes == 0 ? kPauseAfterEmptyTrial
                                              : base::DoublingPause(lost_trials_++, kFirstPauseBetweenTrials,
                                                                    kLongestPauseBetweenTrials));
    return;
  }
  parts_.context.environment.log.Warn(
      "channel {}: no longer following {}: peers send {} kB/s, and an orderer has delivered faster",
      parts_.context.channel, tried_leader_.Short(), rate_before_trial_ / 1000);
  waited_ = base::Duration::zero();
  lost_trials_ = 0;
  Loser& loser = losers_[tried_leader_];
  loser = {.losses = loser.losses + 1, .seen = Now(), .is_ignored = true};
  parts_.election.SetIgnored(tried_leader_, true);
}

void LeaderWatch::Forgive() {
  for (auto& [peer, loser] : losers_) {
    if (!loser.is_ignored) continue;
    if (IsSending(peer)) loser.seen = Now();
    loser.is_ignored =
        Now() - loser.seen <
        base::DoublingPause(loser.losses - 1, kThresholdsOfIgnoring * alive_threshold_, kLongestIgnoring);
    if (!loser.is_ignored) parts_.election.SetIgnored(peer, false);
  }
  std::erase_if(losers_, [this](const auto& entry) {
    return !entry.second.is_ignored && Now() - entry.second.seen >= kMemoryOfLosses;
  });
}

}  // namespace grapevine::node
