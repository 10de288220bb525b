#include "membership/discovery.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "membership/address_table.h"
#include "membership/member_watch.h"
#include "msp/serialized_identity.h"
#include "spreading/select_peers.h"

namespace grapevine::membership {
namespace {

constexpr char kBootstrap[] = "bootstrap";

// A peer that was heard on its own connection within this many alive intervals still uses its PKI-ID.
constexpr int kFreshIntervals = 2;

// Alive messages are pushed along a tree of peers (spreading/router.h), which stays the same for this many alive
// intervals, a minute by default. A peer thus gets them from one other peer and forwards them together. At the root of
// the tree they arrive one by one from their authors, and wait there to be batched.
constexpr std::uint64_t kIntervalsPerTree = 12;

// TCP has ended a stream to a lost machine within this time. An earlier check would only dial dead members more often.
constexpr base::Duration kQuietBeforeCheck = 40s;

base::Environment Named(base::Environment environment) {
  environment.log = environment.log.Named("discovery");
  return environment;
}

struct HostPort {
  std::string host;
  std::string port;
};

HostPort Split(const base::Endpoint& endpoint) {
  const auto colon = endpoint.rfind(':');
  if (colon == std::string::npos) return {endpoint, {}};
  return {endpoint.substr(0, colon), endpoint.substr(colon + 1)};
}

// Returns the identity's MSP id. It is empty if the identity cannot be parsed, and then no MSP accepts the identity.
std::string OrganizationOf(const base::Bytes& identity) {
  const auto parsed = msp::ParseSerializedIdentity(identity);
  return parsed ? parsed->msp_id : std::string();
}

Member ToMember(const MemberRecord& record) {
  return {.peer = record.peer,
          .internal_endpoint = record.internal_endpoint,
          .metadata = record.metadata,
          .alive = record.alive,
          .timestamp = record.timestamp,
          .envelope = record.envelope};
}

}  // namespace

Discovery::Discovery(base::Environment environment, DiscoveryParts parts, MembershipConfig config)
    : environment_(Named(std::move(environment))),
      parts_(parts),
      config_(std::move(config)),
      self_{.pki_id = parts_.mapper.own_pki_id(),
            .endpoint = config_.endpoint,
            .external_endpoint = FirstExternalEndpoint(config_),
            .organization = OrganizationOf(parts_.mapper.own_identity())},
      switches_ignored_(environment_.metrics.GetCounter("gossip_membership_switches_ignored",
                                                        "Identity switches of members that are otherwise unchanged.")),
      heartbeats_(environment_.metrics.GetCounter("gossip_membership_heartbeats", "Alive messages gossiped.")),
      heartbeats_failed_(environment_.metrics.GetCounter("gossip_membership_heartbeats_not_signed",
                                                         "Heartbeats skipped because they could not be signed.")),
      unready_(environment_.metrics.GetCounter("gossip_membership_unready",
                                               "Messages that came before the own identity was accepted.")),
      refusals_(environment_.metrics),
      own_(environment_, parts_.crypto, config_, self_.pki_id, parts_.mapper.own_identity()),
      roster_(environment_, parts_.comm, config_, self_.organization, std::bind_front(&Discovery::IsKept, this),
              [this](const wire::PkiId& pki_id) { addresses_->Update(pki_id); }),
      admission_(environment_, parts_.mapper, parts_.verifier, parts_.rounds, config_, roster_, own_, refusals_),
      requester_(environment_, parts_.comm, config_, self_, own_),
      responder_(
          environment_, parts_.comm, self_, roster_, admission_, own_, refusals_,
          [this](const wire::PkiId& subject, Admission admission) { OnListedAlive(subject, admission); },
          std::bind_front(&Discovery::OnUnknownAuthor, this)),
      addresses_(std::make_unique<AddressTable>(
          environment_, parts_.comm, config_, self_, roster_.table(),
          std::bind_front(&Requester::Introduce, &requester_),
          [this](const spreading::Peer& dead) { requester_.Ask({dead}, Requester::News::kFresh); })) {
  presumed_dead_ = parts_.comm.OnPresumedDead([this](const wire::PkiId& pki_id) { roster_.PresumeDead(pki_id); });
  identity_switches_ = parts_.comm.OnIdentitySwitch([this](const wire::PkiId& pki_id) { IdentitySwitched(pki_id); });
  purges_ = parts_.mapper.OnPurge([this](const msp::IdentityMapper::Entry& entry, const std::string&) {
    roster_.Purge(entry.pki_id, "its identity was purged");
  });
  if (config_.is_scheduled) {
    watch_ = std::make_unique<MemberWatch>(config_, roster_.table());
    stream_checks_ = parts_.comm.CheckSilentStreams([this](const wire::PkiId& pki_id) {
      const spreading::Peer* const member = Find(pki_id);
      return member == nullptr ? std::nullopt : requester_.RequestFor(*member);
    });
    redials_ = parts_.comm.RedialAfterResets([this](const wire::PkiId& pki_id) {
      const MemberRecord* const member = roster_.table().Find(pki_id);
      return member != nullptr && member->alive ? member->peer.endpoint : base::Endpoint();
    });
  }
  InsertOwnIdentity();
}

Discovery::~Discovery() = default;

// ---- Start and periodic work

void Discovery::InsertOwnIdentity() {
  own_identity_ = parts_.mapper.Put(
      self_.pki_id, parts_.mapper.own_identity(), [this](const base::Result<msp::IdentityMapper::Entry>& entry) {
        if (entry) {
          accepted_ = true;
          if (started_) Begin();
          return;
        }
        environment_.log.Error("the own identity is not accepted, so no peer is contacted; trying again: {}",
                               entry.error().message);
        own_identity_ = environment_.executor.After(config_.alive_interval, [this] { InsertOwnIdentity(); });
      });
}

void Discovery::Start() {
  if (std::exchange(started_, true)) return;
  if (accepted_) Begin();
}

void Discovery::Begin() {
  // The first delay is random, so that peers that start together do not keep sending at the same moments.
  const base::Duration first = environment_.random.Between(config_.alive_interval / 2, config_.alive_interval);
  heartbeat_ = environment_.executor.After(first, [this] { SendHeartbeat(); });
  synchronization_ = parts_.rounds.Join(config_.sync_interval,
                                        [this](base::Random& random, bool quiet) { Synchronize(random, quiet); });
  std::vector<Contact> contacts;
  for (const base::Endpoint& endpoint : config_.bootstrap) {
    if (!IsOwnEndpoint(endpoint)) {
      contacts.push_back({.endpoint = endpoint, .organization = self_.organization, .must_be_own = true});
    }
  }
  addresses_->Want(kBootstrap, contacts);
  for (const auto& [channel, anchors] : anchors_) WantAnchors(channel);
}

// Signs and pushes this peer's alive message. Nothing is signed while no other peer is alive. After a failure, the next
// interval tries again.
void Discovery::SendHeartbeat() {
  heartbeat_ = environment_.executor.After(config_.alive_interval, [this] { SendHeartbeat(); });
  if (config_.is_scheduled) addresses_->FollowHints();
  if (roster_.table().alive() == 0) return;
  own_.Sign(lifetime_.Guard([this](const base::Result<wire::Envelope>& envelope) {
    if (!envelope) {
      heartbeats_failed_.Add();
      return environment_.log.Warn("no heartbeat this time: {}", envelope.error().message);
    }
    heartbeats_.Add();
    parts_.emitter.Add({.kind = spreading::EmissionKind::kAlive,
                        .envelope = *envelope,
                        .channel = {},
                        .originator = self_.pki_id,
                        .key = TreeKey(own_.timestamp())});
    if (watch_ == nullptr) return;
    const base::SteadyTime now = environment_.executor.Now();
    const std::vector<spreading::Peer> due = watch_->Due(now);
    requester_.Ask(due, Requester::News::kYoung, watch_->needs_fresh_answers() ? kUrgentNonce : kRoutineNonce);
    // If an overdue member's stream leads nowhere, the next request must take a new one.
    for (const spreading::Peer& peer : due) {
      if (watch_->IsOverdue(*roster_.table().Find(peer.pki_id), now))
        parts_.comm.CheckStreams(peer.pki_id, kQuietBeforeCheck);
    }
    // A foreign member is never overdue while its siblings relay its alive messages, but it needs this peer's
    // heartbeats.
    for (const spreading::Peer& peer : Alive()) {
      if (peer.organization != self_.organization) parts_.comm.CheckStreams(peer.pki_id, kQuietBeforeCheck);
    }
  }));
}

void Discovery::Synchronize(base::Random& random, bool quiet) {
  const base::SteadyTime overdue = environment_.executor.Now() - OverdueAfter(config_);
  const bool ask_one = quiet && !roster_.table().IsAnybodySilent(overdue);
  const std::size_t count = ask_one ? std::min<std::size_t>(1, config_.sync_peers) : config_.sync_peers;
  std::vector<spreading::Peer> chosen;
  for (const spreading::Peer* peer : spreading::SelectPeers(random, count, roster_.table().Alive())) {
    chosen.push_back(*peer);
  }
  requester_.Ask(chosen, Requester::News::kYoung, config_.is_scheduled ? kRoutineNonce : kFreshAnswerNonce);
}

// ---- Messages

void Discovery::Handle(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket) {
  if (!accepted_) return unready_.Add();
  const wire::Message& content = message->message();
  if (content.As<wire::AliveMessage>() != nullptr) return HandleAlive(message, ticket);
  if (content.As<wire::MembershipRequest>() != nullptr) return responder_.HandleRequest(message, ticket);
  if (content.As<wire::MembershipResponse>() == nullptr) return;
  requester_.Answered(content.nonce, message->connection().pki_id);
  responder_.HandleResponse(message, ticket);
}

void Discovery::HandleAlive(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket) {
  const auto& alive = *message->message().As<wire::AliveMessage>();
  const bool direct = alive.membership.pki_id == message->connection().pki_id;
  if (const auto admission = admission_.Screen(Source::kGossip, message->envelope(), alive, direct)) {
    if (*admission == Admission::kRefused) OnUnknownAuthor(message->connection().pki_id, message->envelope(), alive);
    return;
  }
  admission_.Check({.source = Source::kGossip,
                    .direct = direct,
                    .message = message,
                    .ticket = ticket,
                    .envelope = &message->envelope(),
                    .alive = std::shared_ptr<const wire::AliveMessage>(message, &alive)},
                   [this](const AliveOffer& offer, Admission admission) { OnPushedAlive(offer, admission); });
}

void Discovery::OnPushedAlive(const AliveOffer& offer, Admission admission) {
  const wire::PkiId& pki_id = offer.alive->membership.pki_id;
  // It may be a replay, so do not forward it.
  if (admission == Admission::kDoubted) return addresses_->ContactNow(pki_id);
  if (admission != Admission::kNews && admission != Admission::kRefreshed) return;
  const wire::PkiId& sender = offer.message->connection().pki_id;
  std::optional<base::Duration> patience;
  if (admission == Admission::kRefreshed) {
    const bool is_from_other_org = offer.direct && offer.message->connection().organization != self_.organization;
    if (is_from_other_org && watch_ != nullptr && watch_->is_consortium() &&
        watch_->NoteHeartbeat(pki_id, environment_.executor.Now())) {
      return;  // The author sends it to the other peers of this organisation itself.
    }
    const bool settled = spreading::HasSettled(roster_.unchanged_since(), environment_.executor.Now());
    patience =
        sender == pki_id && settled ? std::min(config_.gathering, config_.alive_interval / 5) : base::Duration::zero();
  }
  Forward(*offer.envelope, offer.alive->timestamp, pki_id, sender, patience);
}

// Handles an alive message whose author's identity is unknown, by noting the endpoint for a handshake, which gives each
// side the other's identity. This is done only in a consortium (see MemberWatch); within one organisation, pull brings
// the identity soon enough.
void Discovery::OnUnknownAuthor(const wire::PkiId& sender, const wire::Envelope& envelope,
                                const wire::AliveMessage& alive) {
  const wire::Member& author = alive.membership;
  if (watch_ == nullptr || !watch_->is_consortium() || !parts_.mapper.OrganizationOf(author.pki_id).empty()) return;
  const bool is_own = envelope.has_secret() && parts_.mapper.OrganizationOf(sender) == self_.organization;
  addresses_->AddAuthor(sender, author.pki_id, is_own ? envelope.internal_endpoint() : author.endpoint, is_own);
}

// Handles an alive message that arrived in a membership request or response. Its pushed copy will be dropped as a
// duplicate, so it is forwarded now; otherwise the peers that expect it from this one would have to wait for their next
// membership exchange.
//
// Messages of members that were not alive here before are not forwarded, because at startup that is every member. The
// exception is a peer of another organisation that has introduced itself in a consortium, since the other peers of this
// organisation would learn of it only by chance.
void Discovery::OnListedAlive(const wire::PkiId& subject, Admission admission) {
  if (admission == Admission::kDoubted) return addresses_->ContactNow(subject);
  if (admission == Admission::kNews && watch_ != nullptr && watch_->is_consortium()) {
    const MemberRecord& member = *roster_.table().Find(subject);
    if (member.is_own || member.last_direct != environment_.executor.Now()) return;
    return Forward(member.envelope, member.timestamp, subject, subject, std::nullopt);
  }
  if (admission != Admission::kRefreshed || config_.gathering == base::Duration::zero()) return;
  const MemberRecord& record = *roster_.table().Find(subject);
  // A copy from another organisation lacks the secret part with the internal endpoint. Forwarding it would make this
  // organisation's peers drop the complete copy as a duplicate.
  if (!record.internal_endpoint.empty() && !record.envelope.has_secret()) return;
  Forward(record.envelope, record.timestamp, subject, self_.pki_id, base::Duration::zero());
}

void Discovery::Forward(const wire::Envelope& envelope, const wire::PeerTime& timestamp, const wire::PkiId& originator,
                        const wire::PkiId& sender, std::optional<base::Duration> patience) {
  parts_.emitter.Add({.kind = spreading::EmissionKind::kAlive,
                      .envelope = envelope,
                      .channel = {},
                      .originator = originator,
                      .key = TreeKey(timestamp),
                      .received_from = sender,
                      .patience = patience});
}

// Returns the key that selects the push tree for an alive message. It is derived from the message's timestamp, so that
// all peers with the same alive interval get the same key, whatever their clocks say.
const base::Bytes& Discovery::TreeKey(const wire::PeerTime& timestamp) {
  const auto interval = static_cast<std::uint64_t>(config_.alive_interval.count());
  const std::uint64_t period = (timestamp.incarnation / interval + timestamp.sequence) / kIntervalsPerTree;
  if (tree_key_.empty() || period != tree_period_) {
    tree_period_ = period;
    tree_key_ = base::Bytes(std::to_string(period));
  }
  return tree_key_;
}

// ---- Contacts

bool Discovery::IsOwnEndpoint(const base::Endpoint& endpoint) const {
  if (endpoint == config_.endpoint || endpoint == config_.external_endpoint || endpoint == own_.external_endpoint()) {
    return true;
  }
  const HostPort parts = Split(endpoint);
  return (parts.host == "127.0.0.1" || parts.host == "localhost") && parts.port == Split(config_.endpoint).port;
}

// Returns whether a long silent member is a bootstrap or anchor peer. The endpoint of any other becomes a hint.
bool Discovery::IsKept(const MemberRecord& record) {
  const auto is_wanted = [this](const base::Endpoint& at) { return !at.empty() && addresses_->IsWanted(at); };
  if (is_wanted(record.peer.external_endpoint) || is_wanted(record.internal_endpoint)) return true;
  addresses_->AddLost(record);
  return false;
}

void Discovery::SetAnchorPeers(const std::string& channel, std::vector<AnchorPeer> anchors) {
  anchors_[channel] = std::move(anchors);
  WantAnchors(channel);
  if (anchors_[channel].empty()) anchors_.erase(channel);
}

// Tells the table of addresses which of the channel's anchor peers to contact
// (docs/protocol/membership.md#anchor-peers).
void Discovery::WantAnchors(const std::string& channel) {
  if (!started_ || !accepted_) return;
  std::vector<Contact> contacts;
  for (const AnchorPeer& anchor : anchors_.at(channel)) {
    const HostPort parts = Split(anchor.endpoint);
    const bool own = anchor.organization == self_.organization;
    if (parts.host.empty() || parts.port.empty() || parts.port == "0") {
      environment_.log.Warn("channel {}: anchor peer '{}' of {} has no host or no port", channel, anchor.endpoint,
                            anchor.organization);
      continue;
    }
    if (IsOwnEndpoint(anchor.endpoint)) continue;
    if (!own && own_.external_endpoint().empty()) continue;  // other organisations must not learn of this peer
    contacts.push_back({.endpoint = anchor.endpoint, .organization = anchor.organization, .must_be_own = own});
  }
  addresses_->Want("channel " + channel, contacts);
}

std::string Discovery::FindContactFailure(const AnchorPeer& anchor) const {
  if (IsOwnEndpoint(anchor.endpoint)) return "that is this peer's own endpoint";
  return addresses_->FindFailure(anchor.endpoint, anchor.organization);
}

std::string Discovery::FindReconnectFailure(const wire::PkiId& pki_id) const { return addresses_->FindFailure(pki_id); }

// Purges a member at whose endpoint another PKI-ID has answered. A member that is still connected, or was recently
// heard, under its old PKI-ID is kept: it has not changed its identity, and the answer came from a different peer.
void Discovery::IdentitySwitched(const wire::PkiId& pki_id) {
  const MemberRecord* record = roster_.table().Find(pki_id);
  if (record == nullptr) return;
  const auto state = parts_.comm.Peer(pki_id);
  const bool connected = state && (state->outgoing || state->incoming > 0);
  const bool heard = record->alive && record->last_direct &&
                     environment_.executor.Now() - *record->last_direct < kFreshIntervals * config_.alive_interval;
  const bool known = !parts_.mapper.OrganizationOf(pki_id).empty();
  if (known && (connected || heard)) return switches_ignored_.Add();
  roster_.Purge(pki_id, "another peer answers at its endpoint");
}

// ---- What others see

std::vector<Member> Discovery::List(bool alive) const {
  std::vector<Member> members;
  for (const auto& [pki_id, record] : roster_.table().members()) {
    if (record.alive == alive) members.push_back(ToMember(record));
  }
  return members;
}

std::optional<Member> Discovery::Lookup(const wire::PkiId& pki_id) const {
  if (pki_id == self_.pki_id) {
    return Member{.peer = self_,
                  .internal_endpoint = config_.endpoint,
                  .metadata = own_.metadata(),
                  .alive = true,
                  .timestamp = own_.timestamp(),
                  .envelope = own_.latest()};
  }
  const MemberRecord* record = roster_.table().Find(pki_id);
  if (record == nullptr) return std::nullopt;
  return ToMember(*record);
}

void Discovery::UpdateExternalEndpoint(std::string endpoint) {
  self_.external_endpoint = endpoint;
  own_.SetExternalEndpoint(std::move(endpoint));
  for (const auto& [channel, anchors] : anchors_) WantAnchors(channel);
}

// These implement spreading::PeerView.
const std::vector<spreading::Peer>& Discovery::Alive() const { return roster_.table().Alive(); }
std::uint64_t Discovery::Version() const { return roster_.table().version(); }
base::SteadyTime Discovery::UnchangedSince() const { return roster_.unchanged_since(); }
const spreading::Peer* Discovery::Find(const wire::PkiId& pki_id) const {
  const MemberRecord* record = roster_.table().Find(pki_id);
  return record == nullptr ? nullptr : &record->peer;
}

DiscoverySizes Discovery::sizes() const {
  const MemberTable& table = roster_.table();
  return {.alive = table.alive(), .dead = table.dead(), .tombstones = table.tombstones()};
}

}  // namespace grapevine::membership
