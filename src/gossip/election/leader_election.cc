#include "election/leader_election.h"

#include <algorithm>
#include <utility>

#include "base/error_cause.h"
#include "channel/marks.h"

namespace grapevine::election {

using comm::ReceivedMessagePtr;

namespace {
// A declaration has this nonce if its author reaches no orderer. Fabric and earlier releases ignore the nonce.
constexpr std::uint64_t kCutOffNonce = 0x4756;
}  // namespace

LeaderElection::LeaderElection(base::Environment environment, channel::GossipService& gossip, std::string channel,
                               ElectionConfig config, std::function<std::uint64_t()> own_height, Observers observers)
    : environment_(std::move(environment)),
      gossip_(gossip),
      channel_(std::move(channel)),
      own_height_(std::move(own_height)),
      observers_(std::move(observers)),
      gauge_(environment_.metrics.GetGauge("gossip_leader_election_leader",
                                           "Whether this peer leads its organisation in the channel: 1 or 0",
                                           {{"channel", channel_}})) {
  environment_.log = environment_.log.Renamed("gossip.election");
  gauge_.Set(0);
  if (!config.use_leader_election) {
    if (config.org_leader) Gained();
    return;
  }
  // Other peers ignore a message that is not newer than this peer's last one. The incarnation exceeds those of earlier
  // processes, whatever the wall clock does, and the sequence exceeds those of an earlier election in this process.
  timestamp_ = {.incarnation = gossip_.membership().incarnation(),
                .sequence = static_cast<std::uint64_t>(environment_.executor.Now().time_since_epoch().count())};
  elector_.emplace(environment_, static_cast<ElectorHost&>(*this), gossip_.Self().pki_id, config);
  messages_ = gossip_.dispatcher().Register<wire::LeadershipMessage>(
      channel_, [this](const ReceivedMessagePtr& received) { Handle(received); });
}

void LeaderElection::Yield(Term term) {
  if (elector_ && leads_ && term == term_) elector_->Yield();
}

void LeaderElection::SetStaticLeader(bool leads) {
  if (elector_ || leads == leads_) return;
  leads ? Gained() : Lost();
}

void LeaderElection::SetIgnored(const wire::PkiId& peer, bool is_ignored) {
  if (is_ignored) {
    ignored_.insert(peer);
    if (elector_) elector_->SetPredecessor(peer);
  } else {
    ignored_.erase(peer);
  }
}

wire::PkiId LeaderElection::leader() const {
  if (elector_) return elector_->leader();
  return leads_ ? gossip_.Self().pki_id : wire::PkiId();
}

// --- view ------------------------------------------------------------------------------------------------------------

bool LeaderElection::IsInView(const wire::PkiId& peer) const {
  if (ignored_.contains(peer)) return false;
  const auto& alive = gossip_.Peers();
  const auto found = std::ranges::lower_bound(alive, peer, {}, &spreading::Peer::pki_id);
  if (found == alive.end() || found->pki_id != peer || !gossip_.IsInMyOrg(*found)) return false;
  const channel::Channel* channel = gossip_.FindChannel(channel_);
  return channel != nullptr && !channel->left() && channel->IsEligible(peer);
}

std::vector<Candidate> LeaderElection::View() const {
  std::vector<Candidate> view;
  channel::Channel* channel = gossip_.FindChannel(channel_);
  if (channel == nullptr || channel->left()) return view;
  for (const spreading::Peer& peer : gossip_.Peers()) {
    if (!gossip_.IsInMyOrg(peer) || ignored_.contains(peer.pki_id)) continue;
    if (const auto height = channel->HeightOf(peer.pki_id)) {
      view.push_back({peer.pki_id, *height, !channel::FollowsTrees(channel->state_infos().Find(peer.pki_id))});
    }
  }
  return view;
}

bool LeaderElection::HasGrapevineSibling() const { return !std::ranges::all_of(View(), &Candidate::is_fabric); }

std::size_t LeaderElection::CountSiblingsBefore() const {
  return static_cast<std::size_t>(std::ranges::count_if(View(), [this](const Candidate& peer) {
    return !peer.is_fabric && peer.pki_id < gossip_.Self().pki_id && peer.pki_id != leader();
  }));
}

bool LeaderElection::OrganizationIsAlive() const {
  return std::ranges::any_of(gossip_.Peers(), [this](const spreading::Peer& peer) { return gossip_.IsInMyOrg(peer); });
}

base::Handle LeaderElection::Reach(const wire::PkiId& peer, std::move_only_function<void(bool)> done) {
  const spreading::Peer* found = gossip_.membership().Find(peer);
  if (found == nullptr || found->endpoint.empty()) return {};            // There is no endpoint to probe.
  if (gossip_.comm().Peer(peer).value_or(comm::PeerState()).is_reset) {  // It is being dialled already.
    return environment_.executor.After(base::Duration::zero(), [done = std::move(done)]() mutable { done(false); });
  }
  // Silence is no reason to replace a Fabric leader early that would lead on (Elector::DeclarationIsOverdue).
  channel::Channel* const joined = gossip_.FindChannel(channel_);
  const bool needs_refusal =
      joined != nullptr && peer < gossip_.Self().pki_id && !channel::FollowsTrees(joined->state_infos().Find(peer));
  return gossip_.comm().Probe(
      found->endpoint, [needs_refusal, done = std::move(done)](const base::Result<void>& answer) mutable {
        done(answer.has_value() || (needs_refusal && answer.error().cause == base::ErrorCause::kSilentServer));
      });
}

// --- messages --------------------------------------------------------------------------------------------------------

void LeaderElection::Handle(const ReceivedMessagePtr& received) {
  const auto& leadership = *received->message().As<wire::LeadershipMessage>();
  if (!IsInView(leadership.pki_id)) {
    environment_.metrics
        .GetCounter("gossip_election_refused", "Leadership messages that were ignored",
                    {{"type", wire::TypeName(received->message().content)}, {"reason", "outside_view"}})
        .Add();
    return;
  }
  if (leadership.is_declaration) {
    last_declaration_ = environment_.executor.Now();
    if (received->message().nonce == kCutOffNonce) return elector_->HandleCutOffDeclaration(leadership.pki_id);
    elector_->HandleDeclaration(leadership.pki_id);
  } else {
    elector_->HandleProposal(leadership.pki_id);
  }
}

void LeaderElection::Send(bool is_declaration) {
  timestamp_.incarnation = std::max(timestamp_.incarnation, gossip_.membership().incarnation());
  ++timestamp_.sequence;
  const auto sent = gossip_.Gossip(wire::NewMessage(
      wire::LeadershipMessage{
          .pki_id = gossip_.Self().pki_id, .timestamp = timestamp_, .is_declaration = is_declaration},
      channel_, is_declaration && elector_->declares_cut_off() ? kCutOffNonce : 0));
  if (!sent) environment_.log.Warn("channel {}: {}", channel_, sent.error().message);
}

// --- leadership ------------------------------------------------------------------------------------------------------

void LeaderElection::Gained() {
  leads_ = true;
  ++term_;
  gauge_.Set(1);
  environment_.log.Info("channel {}: leading the organisation, term {}", channel_, term_);
  environment_.executor.Post(lifetime_.Guard([observer = observers_.gained, term = term_] {
    if (observer) observer(term);
  }));
}

void LeaderElection::Lost() {
  leads_ = false;
  gauge_.Set(0);
  environment_.log.Info("channel {}: no longer leading the organisation, term {} is over", channel_, term_);
  environment_.executor.Post(lifetime_.Guard([observer = observers_.lost, term = term_] {
    if (observer) observer(term);
  }));
}

}  // namespace grapevine::election
