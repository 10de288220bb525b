#include "node/leader_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/backoff.h"

namespace grapevine::node {

namespace {
constexpr base::Duration kWaitForLeader = std::chrono::seconds(30);
constexpr base::Duration kLongestPauseBetweenTrials = std::chrono::minutes(4);
// An orderer that only takes a share of this node's own line cannot be this many times as fast.
constexpr std::uint64_t kOrdererWinsByFactor = 2;
// A leader that has lost counts again when it has not been seen in the middle of a message for so long.
constexpr base::Duration kIgnoredFor = std::chrono::minutes(1);
}  // namespace

LeaderWatch::LeaderWatch(Parts parts, base::Duration interval, base::Duration alive_threshold)
    : parts_(std::move(parts)), interval_(interval), alive_threshold_(alive_threshold), meter_(kWaitForLeader) {}

bool LeaderWatch::IsSending(const wire::PkiId& peer) const {
  const comm::Comm& comm = parts_.gossip.comm();
  return comm.IsArriving(peer) && std::ranges::any_of(comm.Arrivals(), [&](const comm::Arrival& arrival) {
           return arrival.peer == peer && arrival.channel == parts_.context.channel;
         });
}

std::optional<wire::PkiId> LeaderWatch::FindAwaited() const {
  // A slow leader's late declarations make this node lead for moments. The wait goes on through them.
  const bool leads = parts_.election.is_leader();
  if (leads && waited_ == base::Duration::zero()) return std::nullopt;
  const comm::Comm& comm = parts_.gossip.comm();
  if (const wire::PkiId leader = parts_.election.leader(); !leads && leader != wire::PkiId()) {
    const bool is_overdue = Now() - parts_.election.last_declaration() > alive_threshold_;
    if (is_overdue ? comm.IsArriving(leader) : IsSending(leader)) return leader;
    return std::nullopt;
  }
  for (const gossip::Peer& peer : parts_.gossip.Peers()) {
    if (parts_.gossip.IsInMyOrg(peer) && !ignored_.contains(peer.pki_id) && comm.IsArriving(peer.pki_id)) {
      return peer.pki_id;
    }
  }
  return std::nullopt;
}

void LeaderWatch::Look() {
  Forgive();
  if (std::exchange(next_block_, parts_.blocks.next()) != parts_.blocks.next()) advanced_ = Now();
  const std::optional<wire::PkiId> awaited = FindAwaited();
  const bool was_waiting = std::exchange(is_waiting_, awaited.has_value());
  if (!awaited) {
    if (was_waiting) return;  // one look may fall between two messages
    waited_ = base::Duration::zero();
    trial_.reset();
    lost_trials_ = 0;
    next_trial_ = {};
    return;
  }
  waited_ = std::min(waited_ + interval_, kWaitForLeader);
  std::uint64_t received = 0;
  for (const comm::PeerState& peer : parts_.gossip.comm().Peers()) received += peer.received_bytes;
  meter_.Sample(Now(), received);
  if (trial_) {
    if (trial_->result()) EndTrial(*awaited);
  } else if (waited_ == kWaitForLeader && Now() >= next_trial_ && meter_.bytes_per_second() > 0) {
    BeginTrial();
  }
}

void LeaderWatch::BeginTrial() {
  const std::vector<delivery::OrdererAddress> orderers = parts_.find_orderers();
  if (orderers.empty() || parts_.election.is_leader()) return;
  rate_before_trial_ = meter_.bytes_per_second();
  was_stalled_ = Now() - advanced_ >= kWaitForLeader - interval_;
  trial_.emplace(parts_.context, parts_.blocks, orderers[parts_.context.environment.random.Below(orderers.size())],
                 next_block_);
}

void LeaderWatch::EndTrial(const wire::PkiId& leader) {
  const delivery::OrdererTrial::Result orderer = *trial_->result();
  trial_.reset();
  const bool is_faster = orderer.bytes_per_second > kOrdererWinsByFactor * rate_before_trial_;
  if (!is_faster && !(was_stalled_ && orderer.has_delivered)) {
    // A trial that has brought nothing has cost nothing.
    if (orderer.bytes > 0) ++lost_trials_;
    next_trial_ = Now() + base::DoublingPause(lost_trials_, kWaitForLeader, kLongestPauseBetweenTrials);
    return;
  }
  parts_.context.environment.log.Warn(
      "channel {}: no longer following {}: peers send {} kB/s, and an orderer has delivered faster",
      parts_.context.channel, leader.Short(), rate_before_trial_ / 1000);
  waited_ = base::Duration::zero();
  ignored_[leader] = Now();
  parts_.election.SetIgnored(leader, true);
}

void LeaderWatch::Forgive() {
  for (auto& [peer, seen] : ignored_) {
    if (IsSending(peer)) seen = Now();
  }
  std::erase_if(ignored_, [this](const auto& entry) {
    if (Now() - entry.second < kIgnoredFor) return false;
    parts_.election.SetIgnored(entry.first, false);
    return true;
  });
}

}  // namespace grapevine::node
