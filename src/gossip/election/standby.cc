#include "election/standby.h"

#include <utility>

#include "base/inspection.h"
#include "channel/marks.h"

namespace grapevine::election {

namespace {
constexpr base::Duration kStandbyInterval = 100ms;
// A dial retries a refused connection until its timeout, so the standby sets a shorter one, which grows with the
// leader's distance.
constexpr base::Duration kStandbyProbeTimeout = 400ms;
constexpr int kStandbyProbeFactor = 3;
constexpr base::Duration kStandbyProbeRetry = 1min;
}  // namespace

Standby::Standby(base::Executor& executor, channel::GossipService& gossip, LeaderElection& election,
                 std::string channel)
    : executor_(executor), gossip_(gossip), election_(election), channel_(std::move(channel)) {}

void Standby::Update(bool is_candidate) {
  channel::Channel* const joined = gossip_.FindChannel(channel_);
  if (joined == nullptr) return;
  joined->state_infos().SetRole(channel::kStandbyRole, is_candidate);
  bool is_mixed = false;
  bool is_first = is_candidate && !election_.is_leader();
  for (const spreading::Peer& peer : gossip_.Peers()) {
    if (!is_first) break;
    if (!gossip_.IsInMyOrg(peer) || !joined->IsEligible(peer.pki_id)) continue;
    const channel::ChannelMember* const member = joined->state_infos().Find(peer.pki_id);
    is_mixed |= !channel::FollowsTrees(member);
    is_first = gossip_.Self().pki_id < peer.pki_id || peer.pki_id == election_.leader() ||
               !channel::HasRole(member, channel::kStandbyRole);
  }
  is_chosen_ = is_mixed && is_first;
  Watch();
}

void Standby::Watch() {
  if (is_chosen_) next_look_ = executor_.After(kStandbyInterval, [this] { Watch(); });
  const wire::PkiId leader = is_chosen_ && !election_.is_leader() ? election_.leader() : wire::PkiId();
  if (std::exchange(leader_, leader) != leader) {
    probe_.Reset();
    probe_timeout_.Reset();
    probe_time_.reset();
    probed_.reset();
  }
  if (leader == wire::PkiId()) return;
  if (election_.is_leader_offering()) return election_.TakeOver();
  // A Fabric leader that was only cut off steps down for a smaller PKI-ID alone. Otherwise it would lead on, and this
  // peer's blocks could strand it.
  channel::Channel* const joined = gossip_.FindChannel(channel_);
  const bool is_fabric = joined == nullptr || !channel::FollowsTrees(joined->state_infos().Find(leader));
  if (is_fabric && leader < gossip_.Self().pki_id) return;
  const auto link = gossip_.comm().Peer(leader);
  const bool is_connected = link && (link->outgoing || link->incoming > 0);
  const bool has_broken = std::exchange(was_connected_, is_connected) && !is_connected;
  if (probe_time_ ? has_broken : !probed_ || executor_.Now() - *probed_ >= kStandbyProbeRetry) Probe();
}

void Standby::Probe() {
  const spreading::Peer* const peer = gossip_.membership().Find(leader_);
  if (peer == nullptr || peer->endpoint.empty()) return;
  probed_ = executor_.Now();
  probe_ =
      gossip_.comm().Probe(peer->endpoint, [this](const base::Result<void>& answer) { Probed(answer.has_value()); });
  if (!probe_time_) return;
  probe_timeout_ = executor_.After(kStandbyProbeTimeout + kStandbyProbeFactor * *probe_time_, [this] {
    probe_.Reset();
    Probed(false);
  });
}

void Standby::Probed(bool is_reachable) {
  probe_timeout_.Reset();
  const bool was_reachable = probe_time_.has_value();
  probe_time_ = is_reachable ? std::optional(executor_.Now() - *probed_) : std::nullopt;
  if (is_reachable || !was_reachable || was_connected_ || election_.leader() != leader_) return;
  base::MarkRecovery("standby-takes-over");
  election_.TakeOver();
}

}  // namespace grapevine::election
