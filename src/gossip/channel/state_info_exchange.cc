#include "channel/state_info_exchange.h"

#include <algorithm>

#include "channel/block_announcer.h"
#include "channel/marks.h"
#include "channel/site_relay.h"
#include "channel/state_info_schedule.h"
#include "channel/state_info_summary.h"
#include "crypto/hash.h"
#include "msp/channel_mac.h"
#include "spreading/select_peers.h"

namespace grapevine::channel {

using comm::ReceivedMessagePtr;
using spreading::Ticket;

namespace {

constexpr char kStateInfo[] = "state_info";
constexpr char kSnapshot[] = "state_snapshot";
constexpr char kPullRequest[] = "state_info_pull_req";

// A channel counts as idle after this many rounds without a new state info.
constexpr std::uint64_t kRoundsUntilIdle = 15;

// The crypto had no room: says nothing about the signature.
bool IsBusy(const base::Result<void>& verdict) {
  return !verdict && verdict.error().code == base::ErrorCode::kExhausted;
}

const char* ReasonOf(const base::Error& error) {
  if (error.code == base::ErrorCode::kExhausted) return "busy";
  if (error.code == base::ErrorCode::kNotFound) return "unknown_identity";
  return error.code == base::ErrorCode::kDenied ? "policy_or_signature" : "signature";
}

}  // namespace

StateInfoExchange::StateInfoExchange(base::Environment environment, ChannelParts parts, std::string channel,
                                     ChannelConfig config)
    : environment_(std::move(environment)),
      parts_(parts),
      channel_(std::move(channel)),
      config_(config),
      self_(parts_.mapper.own_pki_id()),
      request_(wire::UnsignedEnvelope(
          wire::NewMessage(wire::StateInfoPullRequest{base::Bytes::Copy(msp::ChannelMac(self_, channel_).view())}))),
      duplicates_(
          environment_.metrics.GetCounter("gossip_channel_state_info_duplicates",
                                          "State infos that were cached already, or older than the cached one")),
      log_limit_(environment_.executor, 1, std::chrono::minutes(1)),
      own_(
          environment_, parts_.crypto, self_, channel_, config_.publish_state_info_interval,
          [this] { return HasAudience(); },
          [this](const wire::StateInfo& info, const wire::Envelope& envelope) { Publish(info, envelope); },
          StateInfoNonce(config_)),
      schedule_(std::make_unique<StateInfoSchedule>(cache_, self_)),
      purges_(parts_.mapper.OnPurge(
          [this](const msp::IdentityMapper::Entry& entry, const std::string&) { Remove(entry.pki_id, "identity"); })) {
  own_.SetRole(kSummaryRole, config_.is_scheduled);
}

StateInfoExchange::~StateInfoExchange() = default;

void StateInfoExchange::Start() {
  own_.Start();
  requests_ = parts_.rounds.Join(config_.request_state_info_interval,
                                 [this](base::Random& random, bool quiet) { Request(random, quiet); });
}

// --- accepting state infos -------------------------------------------------------------------------------------------

// Returns why a state info that is newer than the cached one is refused; null if it is not.
const char* StateInfoExchange::Objection(const wire::StateInfo& info, const wire::Envelope& envelope) const {
  if (info.timestamp.incarnation == 0) return "no_timestamp";
  if (envelope.encoded().size() > config_.max_state_info_bytes) return "too_large";
  if (info.properties && info.properties->chaincodes.size() > config_.max_chaincodes) return "too_many_chaincodes";
  const std::string organization = parts_.mapper.OrganizationOf(info.pki_id);
  if (organization.empty()) return "unknown_identity";
  if (!organizations_.contains(organization)) return "organization";
  const bool is_new = !cache_.records().contains(info.pki_id);
  return is_new && cache_.size() >= config_.max_members ? "full" : nullptr;
}

bool StateInfoExchange::Acceptable(const char* type, const wire::StateInfo& info, const wire::Envelope& envelope) {
  if (!cache_.WouldAccept(info.pki_id, info.timestamp)) {
    duplicates_.Add();
    return false;
  }
  const char* objection = Objection(info, envelope);
  if (objection != nullptr) Refuse(type, objection);
  return objection == nullptr;
}

void StateInfoExchange::HandleStateInfo(const ReceivedMessagePtr& message, const Ticket& ticket) {
  const auto& info = *message->message().As<wire::StateInfo>();
  if (info.pki_id == self_) return HearOwn(kStateInfo, info, message->envelope(), ticket);
  if (!Acceptable(kStateInfo, info, message->envelope())) return;
  Verify(std::make_shared<Candidate>(
      Candidate{.envelope = message->envelope(), .info = info, .pushed = message, .snapshot = {}, .ticket = ticket}));
}

// What this node said of itself comes back all the time. Of interest is only what would outrank it: a state info of
// before its clock was set back, which must not silence it.
void StateInfoExchange::HearOwn(const char* type, const wire::StateInfo& info, const wire::Envelope& envelope,
                                const Ticket& ticket) {
  if (!own_.IsOutrankedBy(info.timestamp)) {
    if (type != kSnapshot) Refuse(type, "own");  // it is in everybody's snapshot
    return;
  }
  if (envelope.encoded().size() > config_.max_state_info_bytes) return Refuse(type, "too_large");
  if (std::exchange(verifying_own_, true)) return Refuse(type, "busy");
  auto verified = [this, timestamp = info.timestamp, type, ticket](const base::Result<void>& verdict) {
    verifying_own_ = false;
    OwnVerified(timestamp, type, verdict);
  };
  parts_.verifier.Verify(self_, envelope, lifetime_.Guard(std::move(verified)));
}

void StateInfoExchange::OwnVerified(const wire::PeerTime& timestamp, const char* type,
                                    const base::Result<void>& verdict) {
  if (!verdict) return Refuse(type, ReasonOf(verdict.error()));
  const bool outranked = own_.Outrank(timestamp);
  if (!log_limit_.Allow()) return;
  if (outranked) {
    environment_.log.Warn(
        "channel {}: a state info of this peer's own PKI-ID has the later incarnation {}: the clock was set back, or "
        "another peer uses the same key; going on with the next incarnation",
        channel_, timestamp.incarnation);
  } else {
    environment_.log.Error(
        "channel {}: a state info of this peer's own PKI-ID has the greatest incarnation that there is: the channel "
        "will not believe this peer's height until it has a new key",
        channel_);
  }
}

void StateInfoExchange::Verify(const CandidatePtr& candidate) {
  candidate->configuration = configuration_;
  parts_.verifier.VerifyByChannel(
      channel_, configuration_, candidate->info.pki_id, candidate->envelope,
      lifetime_.Guard([this, candidate](const base::Result<void>& verdict) { Verified(candidate, verdict); }));
}

void StateInfoExchange::Verified(const CandidatePtr& candidate, const base::Result<void>& verdict) {
  const char* type = candidate->pushed != nullptr ? kStateInfo : kSnapshot;
  const auto snapshot = candidate->snapshot;
  const bool acceptable = Acceptable(type, candidate->info, candidate->envelope);
  // A verdict under an earlier configuration says nothing.
  if (acceptable && candidate->configuration != configuration_) return Verify(candidate);
  if (acceptable && !verdict) {
    Refuse(type, ReasonOf(verdict.error()));
    if (snapshot != nullptr && !IsBusy(verdict)) ++snapshot->bad_signatures;
  }
  if (acceptable && verdict) Add(candidate->info, candidate->envelope);
  if (snapshot != nullptr) {
    --snapshot->verifying;
    if (!snapshot->posted) GoOn(snapshot);
  } else if (acceptable && verdict) {
    Forward(candidate);
  }
}

void StateInfoExchange::Add(const wire::StateInfo& info, const wire::Envelope& envelope) {
  ChannelMember record{.peer = {.pki_id = info.pki_id,
                                .endpoint = {},
                                .external_endpoint = {},
                                .organization = parts_.mapper.OrganizationOf(info.pki_id)},
                       .properties = info.properties.value_or(wire::Properties()),
                       .timestamp = info.timestamp,
                       .state_info = envelope};
  const ChannelMember* before = cache_.Find(info.pki_id);
  const bool was_member = before != nullptr && !before->properties.left_channel;
  const bool is_member = !record.properties.left_channel;
  const std::uint64_t height = record.properties.ledger_height;
  const bool higher = is_member && (!was_member || height > before->properties.ledger_height);
  cache_.Put(std::move(record));
  if (info.pki_id == self_) return;
  environment_.log.Debug("state info of {} accepted: height {}{}", info.pki_id.Short(), height,
                         is_member ? "" : ", left the channel");
  if (was_member != is_member && observers_.members) observers_.members();
  if (higher && observers_.height) observers_.height(info.pki_id, height);
}

void StateInfoExchange::Forward(const CandidatePtr& candidate) {
  parts_.emitter.Add({.kind = spreading::EmissionKind::kStateInfo,
                      .envelope = candidate->envelope,
                      .channel = channel_,
                      .originator = candidate->info.pki_id,
                      .received_from = candidate->pushed->connection().pki_id});
  if (observers_.added) observers_.added(candidate->pushed);
}

void StateInfoExchange::Publish(const wire::StateInfo& info, const wire::Envelope& envelope) {
  if (!InChannel()) return;
  Add(info, envelope);
  parts_.emitter.Add(
      {.kind = spreading::EmissionKind::kStateInfo, .envelope = envelope, .channel = channel_, .originator = self_});
}

// --- snapshots -------------------------------------------------------------------------------------------------------

void StateInfoExchange::HandleSnapshot(const ReceivedMessagePtr& message, const Ticket& ticket) {
  answered_ = true;
  got_elements_ = got_elements_ || !message->message().As<wire::StateInfoSnapshot>()->elements.empty();
  // While the ledger is idle, all peers have the same state infos. A snapshot that equals one of this node's own
  // answers byte for byte holds nothing new. Between Grapevine peers, that is the answer in order of PKI-ID.
  const auto is_same = [&](const Answer& answer) {
    return answer.valid && answer.version == cache_.version() && answer.envelope == message->envelope();
  };
  if (std::ranges::any_of(answers_[1], is_same)) {
    return duplicates_.Add(message->message().As<wire::StateInfoSnapshot>()->elements.size());
  }
  // One at a time of each peer: more work than that nobody can make this node do.
  if (!snapshots_.insert(message->connection().pki_id).second) return Refuse(kSnapshot, "busy");
  auto snapshot = std::make_shared<Snapshot>();
  snapshot->message = message;
  snapshot->ticket = ticket;
  GoOn(snapshot);
}

void StateInfoExchange::GoOn(const std::shared_ptr<Snapshot>& snapshot) {
  const auto& elements = snapshot->message->message().As<wire::StateInfoSnapshot>()->elements;
  std::size_t looked_at = 0;
  while (snapshot->next < elements.size() && snapshot->verifying < config_.max_snapshot_verifications) {
    if (looked_at++ == config_.snapshot_slice) {
      snapshot->posted = true;
      return environment_.executor.Post(lifetime_.Guard([this, snapshot] {
        snapshot->posted = false;
        GoOn(snapshot);
      }));
    }
    if (snapshot->bad_signatures >= config_.max_bad_signatures) {
      Refuse(kSnapshot, "rest_after_bad_signatures");
      snapshot->next = elements.size();
    } else if (!LookAt(snapshot, elements[snapshot->next++])) {
      Refuse(kSnapshot, "undecodable");
      snapshot->next = elements.size();
    }
  }
  if (snapshot->next == elements.size() && snapshot->verifying == 0) {
    snapshots_.erase(snapshot->message->connection().pki_id);
  }
}

// False if the element is no state info: nothing behind it is looked at.
bool StateInfoExchange::LookAt(const std::shared_ptr<Snapshot>& snapshot, const wire::Envelope& element) {
  if (cache_.Holds(element)) {
    duplicates_.Add();
    return true;
  }
  auto candidate = std::make_shared<Candidate>();
  candidate->envelope = element.Detached();
  auto message = wire::DecodeMessage(candidate->envelope.payload());
  auto* info = message ? std::get_if<wire::StateInfo>(&message->content) : nullptr;
  if (info == nullptr) return false;
  if (info->pki_id != self_ && !cache_.WouldAccept(info->pki_id, info->timestamp)) {
    duplicates_.Add();
  } else if (info->channel_mac.view() != msp::ChannelMac(info->pki_id, channel_).view()) {
    Refuse(kSnapshot, "MAC");
  } else if (info->pki_id == self_) {
    HearOwn(kSnapshot, *info, candidate->envelope, snapshot->ticket);
  } else if (parts_.peers.Find(info->pki_id) == nullptr) {
    // A foreign one may be hidden from this node for ever.
    if (parts_.mapper.OrganizationOf(info->pki_id) == own_organization()) parts_.rounds.Suspect();
    Refuse(kSnapshot, "unknown_peer");
  } else if (Acceptable(kSnapshot, *info, candidate->envelope)) {
    candidate->info = std::move(*info);
    candidate->snapshot = snapshot;
    candidate->ticket = snapshot->ticket;
    ++snapshot->verifying;
    Verify(candidate);
  }
  return true;
}

void StateInfoExchange::HandlePullRequest(const ReceivedMessagePtr& message) {
  const comm::ConnectionInfo& requester = message->connection();
  if (++asked_[requester.pki_id] > config_.max_state_info_requests) return Refuse(kPullRequest, "budget");
  if (cache_.size() == 0) return;
  const bool is_own = requester.organization == own_organization();
  const std::uint64_t digest = message->message().nonce;
  if (config_.is_scheduled && !is_own && digest != 0 && digest == ForeignDigest()) {
    return message->Respond(wire::UnsignedEnvelope(wire::NewMessage(wire::StateInfoSnapshot(), channel_)));
  }
  if (const auto summary = StateInfoSummary::ReadFrom(message->envelope().payload_view(), config_.max_members);
      summary && config_.is_scheduled) {
    wire::StateInfoSnapshot news;
    for (const ChannelMember* record : RecordsFor(is_own)) {
      if (!summary->Covers(*record)) news.elements.push_back(record->state_info);
    }
    return message->Respond(wire::UnsignedEnvelope(wire::NewMessage(std::move(news), channel_)));
  }
  // A Fabric peer stops reading a snapshot at the first author whose identity it lacks, and may never get that
  // identity.
  const bool is_grapevine = FollowsTrees(cache_.Find(requester.pki_id));
  message->Respond(AnswerFor(is_own, is_grapevine ? Order::kByPkiId : Order::kBestKnownFirst).envelope);
}

// Foreign peers hear only of those whose external endpoint they may know.
bool StateInfoExchange::MayTellForeigners(const wire::PkiId& originator) const {
  if (originator == self_) return parts_.peers.Self().has_external_endpoint();
  const std::string organization = parts_.mapper.OrganizationOf(originator);
  if (organization != own_organization()) return !organization.empty();
  const spreading::Peer* peer = parts_.peers.Find(originator);
  return peer != nullptr && peer->has_external_endpoint();
}

std::vector<const ChannelMember*> StateInfoExchange::RecordsFor(bool own_organization) const {
  std::vector<const ChannelMember*> records;
  for (const auto& [pki_id, record] : cache_.records()) {
    if (own_organization || MayTellForeigners(pki_id)) records.push_back(&record);
  }
  return records;
}

int StateInfoExchange::RankOf(const ChannelMember& record) const {
  if (record.peer.pki_id == self_) return 0;
  if (!std::ranges::binary_search(parts_.peers.Alive(), record.peer.pki_id, {}, &spreading::Peer::pki_id)) return 3;
  return record.peer.organization == own_organization() ? 1 : 2;
}

StateInfoExchange::Answer& StateInfoExchange::AnswerFor(bool own_organization, Order order) {
  Answer& answer = answers_[own_organization ? 1 : 0][order == Order::kByPkiId ? 0 : 1];
  const base::SteadyTime now = environment_.executor.Now();
  // The ranks, and what foreign peers may hear, depend on the membership too.
  const bool fresh = (own_organization && order == Order::kByPkiId) || now - answer.made < config_.foreign_snapshot_age;
  if (answer.valid && answer.version == cache_.version() && fresh) return answer;
  std::multimap<int, const wire::Envelope*> ranked;
  for (const ChannelMember* record : RecordsFor(own_organization)) {
    ranked.emplace(order == Order::kByPkiId ? 0 : RankOf(*record), &record->state_info);
  }
  wire::StateInfoSnapshot snapshot;
  for (const auto& [rank, state_info] : ranked) snapshot.elements.push_back(*state_info);
  const wire::Envelope envelope = wire::UnsignedEnvelope(wire::NewMessage(std::move(snapshot), channel_));
  if (envelope != answer.envelope) answer = {.envelope = envelope};
  answer.version = cache_.version();
  answer.made = now;
  answer.valid = true;
  return answer;
}

// Two peers that know the same state infos have the same answer for foreign peers, whatever their organisations.
std::uint64_t StateInfoExchange::ForeignDigest() {
  Answer& answer = AnswerFor(/*own_organization=*/false, Order::kByPkiId);
  if (answer.digest == 0) answer.digest = base::FirstWord(crypto::Sha256(answer.envelope.encoded()).view());
  return answer.digest;
}

void StateInfoExchange::Request(base::Random& random, bool quiet) {
  // A peer that does not answer may not be in the channel.
  const bool answered = std::exchange(answered_, false);
  const std::uint64_t version_before = std::exchange(cache_version_, cache_.version());
  // Empty answers show that push has brought all new state infos.
  const bool got_elements = std::exchange(got_elements_, false);
  const bool ask_one = quiet && answered && (version_before == cache_version_ || !got_elements);
  unchanged_rounds_ = version_before == cache_version_ ? unchanged_rounds_ + 1 : 0;
  asked_.clear();
  asked_early_ = false;
  VerifyAgain();
  if (!InChannel()) return;
  if (config_.announces_blocks) own_.SetNonce(StateInfoNonce(config_) | FindOwnSite(parts_, *this));
  const std::size_t count = ask_one ? std::min<std::size_t>(1, config_.state_info_peers) : config_.state_info_peers;
  auto chosen = spreading::SelectPeers(random, count, parts_.peers.Alive(), [this](const spreading::Peer& peer) {
    return organizations_.contains(peer.organization);
  });
  if (config_.is_scheduled && count > 0) FollowSchedule(chosen);
  // Requests with summaries are spread over the interval, or several answers would bring the same state infos.
  later_requests_.clear();
  int summaries = 0;
  for (const spreading::Peer* peer : chosen) {
    const base::Duration delay =
        GetsSummary(*peer) ? config_.request_state_info_interval * summaries++ / std::ssize(chosen) : base::Duration();
    if (delay == base::Duration::zero()) {
      Ask(*peer);
    } else {
      later_requests_.push_back(environment_.executor.After(delay, [this, later = *peer] { Ask(later); }));
    }
  }
}

// Foreign peers of an idle channel have the same state infos, and the digest says so in fewer bytes.
bool StateInfoExchange::GetsSummary(const spreading::Peer& peer) const {
  return config_.is_scheduled && HasRole(cache_.Find(peer.pki_id), kSummaryRole) &&
         (peer.organization == own_organization() || unchanged_rounds_ < kRoundsUntilIdle);
}

void StateInfoExchange::Ask(const spreading::Peer& peer) {
  if (!InChannel() || !organizations_.contains(peer.organization)) return;
  const bool is_own = peer.organization == own_organization();
  wire::Envelope request = request_;
  if (GetsSummary(peer)) {
    const StateInfoSummary summary(static_cast<std::uint32_t>(environment_.random.Next()), RecordsFor(is_own));
    request = wire::Envelope::Make(summary.AppendTo(request_.payload_view()));
  } else if (config_.is_scheduled && !is_own) {
    const wire::StateInfoPullRequest content{base::Bytes::Copy(msp::ChannelMac(self_, channel_).view())};
    request = wire::UnsignedEnvelope(wire::NewMessage(content, {}, ForeignDigest()));
  }
  parts_.comm.Send(request, peer.pki_id, peer.endpoint);
}

void StateInfoExchange::FollowSchedule(std::vector<const spreading::Peer*>& partners) {
  if (organizations_.size() < 2 || !parts_.peers.Self().has_external_endpoint()) return;
  StateInfoSchedule::Members members;
  for (const spreading::Peer& peer : parts_.peers.Alive()) {
    if (organizations_.contains(peer.organization)) members.push_back(&peer);
  }
  const auto is_local = [this](const spreading::Peer* peer) { return peer->organization == own_organization(); };
  const auto local = static_cast<std::size_t>(std::ranges::count_if(members, is_local));
  const std::size_t foreign = members.size() - local;
  if (foreign <= config_.state_info_peers) return;
  if (foreign <= local) std::erase_if(members, is_local);
  std::vector<comm::RemotePeer> told;
  for (const spreading::Peer* peer : schedule_->ToTell(members, environment_.executor.Now()))
    told.push_back(peer->remote());
  if (!told.empty()) {
    // A snapshot is not forwarded, as a pushed state info would be.
    const wire::StateInfoSnapshot own{.elements = {cache_.Find(self_)->state_info}};
    parts_.comm.Send(wire::UnsignedEnvelope(wire::NewMessage(own, channel_)), told);
  }
  if (partners.size() > 1) partners.pop_back();
  for (const spreading::Peer* peer : schedule_->ToAsk(members)) {
    if (std::ranges::find(partners, peer) == partners.end()) partners.push_back(peer);
  }
}

// Meeting a far peer has already taken a dozen round trips, and catching up cannot begin before its height is known.
void StateInfoExchange::MembershipChanged() {
  if (asked_early_ || cache_.size() > 1 || config_.state_info_peers == 0 || !InChannel()) return;
  for (const spreading::Peer& peer : parts_.peers.Alive()) {
    if (!organizations_.contains(peer.organization) || parts_.comm.RoundTrip(peer.pki_id) < kFarRoundTrip) continue;
    asked_early_ = true;
    return parts_.comm.Send(request_, peer.pki_id, peer.endpoint);
  }
}

// --- forgetting ------------------------------------------------------------------------------------------------------

void StateInfoExchange::Remove(const wire::PkiId& peer, const char* reason) {
  if (!cache_.Erase(peer)) return;
  environment_.metrics
      .GetCounter("gossip_channel_state_infos_removed", "State infos that were forgotten", {{"reason", reason}})
      .Add();
  if (observers_.members) observers_.members();
}

void StateInfoExchange::ForgetUnknownPeers() {
  std::vector<wire::PkiId> unknown;
  for (const auto& [pki_id, record] : cache_.records()) {
    if (pki_id != self_ && parts_.peers.Find(pki_id) == nullptr) unknown.push_back(pki_id);
  }
  for (const auto& pki_id : unknown) Remove(pki_id, "unknown_peer");
}

void StateInfoExchange::SetOrganizations(std::set<std::string> organizations) {
  organizations.erase("");
  const bool was_removed = configuration_ > 0 && !InChannel();
  organizations_ = std::move(organizations);
  parts_.rounds.Suspect();
  ++configuration_;
  if (was_removed && InChannel()) own_.Renew();  // the others have forgotten it
  std::vector<wire::PkiId> gone;
  to_verify_again_.clear();
  for (const auto& [pki_id, record] : cache_.records()) {
    if (!organizations_.contains(pki_id == self_ ? own_organization() : parts_.mapper.OrganizationOf(pki_id))) {
      gone.push_back(pki_id);
    } else if (pki_id != self_) {
      to_verify_again_.push_back(pki_id);
    }
  }
  for (const auto& pki_id : gone) Remove(pki_id, "organization");
  VerifyAgain();
}

void StateInfoExchange::VerifyAgain() {
  while (!to_verify_again_.empty() && verifying_again_ < config_.max_snapshot_verifications) {
    const wire::PkiId peer = to_verify_again_.front();
    to_verify_again_.pop_front();
    const ChannelMember* record = cache_.Find(peer);
    if (record == nullptr) continue;
    ++verifying_again_;
    auto done = [this, peer, timestamp = record->timestamp,
                 configuration = configuration_](const base::Result<void>& verdict) {
      --verifying_again_;
      const ChannelMember* now = cache_.Find(peer);
      if (!verdict && configuration == configuration_ && now != nullptr && now->timestamp == timestamp) {
        if (IsBusy(verdict)) return to_verify_again_.push_back(peer);  // the next request tick goes on
        Remove(peer, "policy");
      }
      VerifyAgain();
    };
    parts_.verifier.VerifyByChannel(channel_, configuration_, peer, record->state_info,
                                    lifetime_.Guard(std::move(done)));
  }
}

// --- views -----------------------------------------------------------------------------------------------------------

const ChannelMember* StateInfoExchange::Find(const wire::PkiId& peer) const {
  ChannelMember* record = cache_.Find(peer);
  if (record == nullptr) return nullptr;
  if (const spreading::Peer* known = parts_.peers.Find(peer)) record->peer = *known;
  return record;
}

std::optional<std::uint64_t> StateInfoExchange::HeightOf(const wire::PkiId& peer) const {
  const ChannelMember* record = cache_.Find(peer);
  if (record == nullptr || record->properties.left_channel) return std::nullopt;
  return record->properties.ledger_height;
}

std::vector<ChannelMember> StateInfoExchange::Members() const {
  std::vector<ChannelMember> members;
  if (own_.left()) return members;
  for (const spreading::Peer& peer : parts_.peers.Alive()) {
    const ChannelMember* record = cache_.Find(peer.pki_id);
    if (record == nullptr || record->properties.left_channel) continue;
    members.push_back(*record);
    members.back().peer = peer;
  }
  return members;
}

}  // namespace grapevine::channel
