#include "channel/gossip_service.h"

#include <algorithm>

#include "channel/former_channels.h"
#include "channel/window_memory.h"
#include "comm/ack_summary.h"
#include "spreading/select_peers.h"
#include "wire/tag.h"

namespace grapevine::channel {

using base::ErrorCode;
using comm::ReceivedMessage;
using comm::ReceivedMessagePtr;
using spreading::Ticket;

namespace {

// The subscriptions need no queue to speak of, because a message that cannot be handled yet waits in its stream.
constexpr std::size_t kIntakeCapacity = 1;

// Returns whether the message is for Discovery. One with an illegal tag is not; GossipService::Handle refuses it.
bool IsLiveness(const ReceivedMessage& received) {
  return wire::IsDiscoveryMessage(received.message()) && wire::HasLegalTag(received.message());
}

// Returns whether the message belongs to state transfer or private data. These go straight to the dispatcher.
bool IsTransfer(const ReceivedMessage& received) {
  return wire::IsPrivateDataMessage(received.message()) || wire::IsRemoteStateMessage(received.message());
}

// Returns whether the message is for GossipService::Handle.
bool IsOtherGossip(const ReceivedMessage& received) {
  const wire::Message& message = received.message();
  return !IsLiveness(received) && !IsTransfer(received) && message.As<wire::Empty>() == nullptr &&
         message.As<wire::ConnEstablish>() == nullptr && message.As<wire::Acknowledgement>() == nullptr;
}

// Turns off the optimisations that the other settings make unsafe. Alive messages share one push tree only if the
// periodic membership exchange makes up for a broken branch well before any peer would be presumed dead. They are sent
// in bursts that fit a peer's send queue. State infos use a tree only if missed ones are pulled soon.
GossipConfig Consistent(GossipConfig config) {
  constexpr std::size_t kPeersAskedPerExpiration = 12;
  constexpr base::Duration kSoon = std::chrono::seconds(10);
  const membership::MembershipConfig& membership = config.membership;
  if (config.models_fabric) {
    config.router.push = spreading::PushKind::kRandom;
    config.membership.is_scheduled = config.channel.is_scheduled = false;
  }
  if (membership.is_scheduled) {
    // Peers that have the default timeout must keep seeing this one.
    config.membership.alive_interval = std::min(membership.alive_interval, membership::kDefaultAliveInterval);
    config.router.heartbeat_turns = membership::HeartbeatTurns(membership);
  }
  // All sync_peers are asked while a member is overdue. `time` is compared with zero first, because the products are
  // unsigned.
  const base::Duration time = membership.alive_expiration - membership::OverdueAfter(membership);
  const bool sync_completes = time > base::Duration::zero() &&
                              membership.sync_peers * time >= kPeersAskedPerExpiration * membership.sync_interval;
  config.router.share_trees = sync_completes && config.router.push == spreading::PushKind::kRing;
  if (!config.router.share_trees) config.membership.gathering = base::Duration::zero();
  config.router.pulls_state_infos =
      config.channel.state_info_peers > 0 && config.channel.request_state_info_interval <= kSoon;
  config.emitter.max_patient_burst = std::min(config.emitter.max_patient_burst, config.comm.send_buffer);
  config.channel.announces_blocks = config.channel.announces_blocks &&
                                    config.router.push == spreading::PushKind::kRing &&
                                    config.emitter.propagate_iterations > 0 && config.channel.repair_attempts > 0;
  return config;
}

}  // namespace

GossipService::GossipService(base::Environment environment, GossipParts parts, base::Bytes identity,
                             GossipConfig config)
    : environment_(std::move(environment)),
      crypto_(parts.crypto),
      config_(Consistent(std::move(config))),
      mapper_(base::WithLogger(environment_, "gossip.gossip"), crypto_, std::move(identity), config_.identities),
      comm_(environment_, parts.transport, parts.server, mapper_, crypto_, config_.comm),
      verifier_(environment_, mapper_, crypto_),
      rounds_(environment_,
              [this] { return config_.models_fabric ? environment_.executor.Now() : discovery_.UnchangedSince(); }),
      emitter_(environment_, config_.emitter, [this](const auto& batch) { router_.Route(batch); }),
      discovery_(environment_,
                 {.comm = comm_,
                  .rounds = rounds_,
                  .mapper = mapper_,
                  .crypto = crypto_,
                  .emitter = emitter_,
                  .verifier = verifier_},
                 config_.membership),
      router_(environment_, comm_, discovery_, *this, config_.router),
      identity_exchange_(base::WithLogger(environment_, "gossip.gossip"), comm_, rounds_, mapper_, crypto_, discovery_,
                         config_.identity_exchange),
      relay_(environment_, emitter_, verifier_,
             {.time_to_live = config_.channel.publish_state_info_interval * 100,
              .capacity = config_.max_relayed,
              .max_channels_of_subject = config_.max_relayed_of_subject}),
      accepted_(environment_),
      windows_(std::make_shared<WindowMemory>()),
      macs_([this](const wire::PkiId& peer) { return !mapper_.OrganizationOf(peer).empty(); }),
      former_(std::make_unique<FormerChannels>(environment_, crypto_, mapper_.own_pki_id(), config_.stored_channels,
                                               config_.store_channels)),
      purges_(mapper_.OnPurge(
          [this](const msp::IdentityMapper::Entry& entry, const std::string&) { macs_.Forget(entry.pki_id); })),
      transfers_(comm_.Accept("state transfer and private data", IsTransfer, kIntakeCapacity)) {
  transfers_.DeliverTo(dispatcher_);
}

GossipService::~GossipService() = default;

void GossipService::Start() {
  discovery_.Start();
  identity_exchange_.Start();
  membership_changes_ = discovery_.OnChange([this] {
    for (const auto& [name, joined] : channels_) joined.channel->MembershipChanged();
  });
  liveness_intake_ = std::make_unique<spreading::Intake>(
      environment_.metrics, comm_.Accept("membership", IsLiveness, kIntakeCapacity), config_.membership.intake,
      [&discovery = discovery_](const ReceivedMessagePtr& message, const Ticket& ticket) {
        discovery.Handle(message, ticket);
      });
  intake_ = std::make_unique<spreading::Intake>(
      environment_.metrics, comm_.Accept("gossip", IsOtherGossip, kIntakeCapacity), config_.intake,
      [this](const ReceivedMessagePtr& message, const Ticket& ticket) { Handle(message, ticket); });
}

// --- receive path ----------------------------------------------------------------------------------------------------

void GossipService::Refuse(const wire::Message& message, const char* reason) {
  environment_.metrics
      .GetCounter("gossip_channel_refused", "Messages that the receive path dropped",
                  {{"type", wire::TypeName(message.content)}, {"reason", reason}})
      .Add();
}

void GossipService::Handle(const ReceivedMessagePtr& received, const Ticket& ticket) {
  const wire::Message& message = received->message();
  if (!wire::HasLegalTag(message)) return Refuse(message, "tag");
  if (wire::IsChannelRestricted(message.tag)) return HandleChannelMessage(received, ticket);
  if (wire::IsPullMessage(message) && wire::PullTypeOf(message) == wire::PullType::kIdentity) {
    return identity_exchange_.Handle(received, ticket);
  }
  Refuse(message, "unexpected");
}

void GossipService::HandleChannelMessage(const ReceivedMessagePtr& received, const Ticket& ticket) {
  const wire::Message& message = received->message();
  const auto* state_info = message.As<wire::StateInfo>();
  // Most messages are copies of state infos that were already forwarded, so check for those first.
  if (state_info != nullptr && relay_.Knows(*state_info)) return relay_.CountDuplicate();
  if (Channel* channel = ChannelOf(*received); channel != nullptr) return channel->Handle(received, ticket);
  const bool may_know_self = Self().has_external_endpoint() || received->connection().organization == organization();
  if (may_know_self && !config_.models_fabric && former_->Answer(received)) return;
  if (state_info == nullptr) return Refuse(message, "channel_not_joined");
  // The state info is for a channel that this peer has not joined. It is forwarded only if it came from a peer of this
  // organisation.
  if (received->connection().organization != organization()) return Refuse(message, "relayed_by_foreign_organization");
  relay_.Handle(received, ticket);
}

Channel* GossipService::ChannelOf(const ReceivedMessage& received) {
  const wire::Message& message = received.message();
  if (const auto* request = message.As<wire::StateInfoPullRequest>()) {
    return FindByMac(received.connection().pki_id, request->channel_mac);
  }
  if (const auto* state_info = message.As<wire::StateInfo>()) {
    return FindByMac(state_info->pki_id, state_info->channel_mac);
  }
  return Find(message.channel);
}

Channel* GossipService::FindByMac(const wire::PkiId& subject, const base::Bytes& mac) {
  const std::string* name = macs_.Find(subject, mac);
  return name == nullptr ? nullptr : Find(*name);
}

// Passes a validated message to the local subscribers. One whose queue is full misses it, so that gossip never waits.
void GossipService::Deliver(const ReceivedMessagePtr& message) {
  if (message->message().As<wire::LeadershipMessage>() != nullptr) {
    environment_.executor.Post(lifetime_.Guard([this, message] { dispatcher_.Dispatch(message); }));
  }
  base::Handle withdraw;
  const auto published = accepted_.Publish(message, comm::Lane::kBulk, [](bool) {}, &withdraw);
  if (published == comm::Published::kPending) {
    environment_.metrics
        .GetCounter("gossip_channel_undelivered", "Messages that a full local subscriber did not get",
                    {{"type", wire::TypeName(message->message().content)}})
        .Add();
  }
}

// --- channels --------------------------------------------------------------------------------------------------------

bool GossipService::Join(const std::string& name, const JoinMessage& join, BlockExchange::OnBlock on_block,
                         ledger::BlockSink* blocks) {
  auto found = channels_.find(name);
  if (found != channels_.end() && found->second.channel->left()) {
    // Joining again starts a new incarnation, whose state infos supersede the one that announced the leave.
    channels_.erase(found);
    macs_.Remove(name);
    found = channels_.end();
  }
  const bool created = found == channels_.end();
  if (created) {
    const ChannelParts parts{.comm = comm_,
                             .rounds = rounds_,
                             .mapper = mapper_,
                             .crypto = crypto_,
                             .emitter = emitter_,
                             .verifier = verifier_,
                             .peers = discovery_,
                             .windows = windows_.get()};
    Channel::Observers observers{.block = std::move(on_block),
                                 .delivered = [this](const ReceivedMessagePtr& message) { Deliver(message); },
                                 .sink = blocks};
    auto channel = std::make_unique<Channel>(base::WithLogger(environment_, "gossip.channel", name), parts, name,
                                             config_.channel, std::move(observers));
    found = channels_.emplace(name, Joined{.channel = std::move(channel), .removal = {}}).first;
    macs_.Add(name);
    former_->NoteJoined(name);
    relay_.Clear();
  }
  const bool accepted = found->second.channel->Configure(join);
  if (accepted) {
    discovery_.SetAnchorPeers(name, join.anchor_peers);
    identity_exchange_.Reconsider();  // peers that could not be identified may be known now
  } else if (!found->second.channel->IsOrgInChannel(organization())) {
    discovery_.SetAnchorPeers(name, {});  // This organisation is not in the channel, so do not contact its peers.
  }
  return accepted;
}

void GossipService::LeaveChannel(const std::string& name) {
  const auto found = channels_.find(name);
  if (found == channels_.end() || found->second.channel->left()) return;
  found->second.channel->Leave();
  discovery_.SetAnchorPeers(name, {});
  // Keep the channel until all its peers have had time to learn that this one has left.
  found->second.removal = environment_.executor.After(config_.channel.publish_state_info_interval * 10, [this, name] {
    // The entry owns the timer that is running, so it is taken out of the map first and destroyed at the end.
    const auto removed = channels_.extract(name);
    macs_.Remove(name);
    former_->NoteRemoved(name);
    relay_.Clear();
    // Some identities may have been trusted only through this channel's MSPs.
    mapper_.Suspect([](const msp::IdentityMapper::Entry&) { return true; }, [] {});
  });
}

// --- sending ---------------------------------------------------------------------------------------------------------

void GossipService::SignAndEmit(const wire::Message& message) {
  const base::Bytes payload = wire::EncodeMessage(message);
  auto signed_now = [this, payload, channel = message.channel](base::Result<base::Bytes> signature) {
    if (!signature) {
      environment_.log.Error("cannot sign a message of channel '{}': {}", channel, signature.error().message);
      return;
    }
    emitter_.Add({.kind = spreading::EmissionKind::kLeadership,
                  .envelope = wire::Envelope::Make(payload, *signature),
                  .channel = channel,
                  .originator = mapper_.own_pki_id()});
  };
  crypto_.Sign(payload, lifetime_.Guard(std::move(signed_now))).Detach();
}

base::Result<void> GossipService::GossipBlock(const std::string& name, std::uint64_t number, const msp::Block& block) {
  Channel* channel = Find(name);
  if (channel == nullptr || channel->left()) {
    return base::Fail(ErrorCode::kNotFound, "channel '{}' is not joined", name);
  }
  channel->blocks().Publish(number, block);
  return {};
}

base::Result<void> GossipService::Gossip(const wire::Message& message) {
  if (!wire::HasLegalTag(message)) {
    return base::Fail(ErrorCode::kInvalid, "a {} must not have tag {}", wire::TypeName(message.content),
                      static_cast<int>(message.tag));
  }
  if (const auto* data = message.As<wire::DataMessage>()) {
    return GossipBlock(message.channel, data->payload.number, data->payload.block);
  }
  if (const Channel* channel = Find(message.channel); channel == nullptr || channel->left()) {
    return base::Fail(ErrorCode::kNotFound, "channel '{}' is not joined", message.channel);
  }
  if (message.As<wire::LeadershipMessage>() == nullptr) {
    return base::Fail(ErrorCode::kInvalid, "a {} is not pushed by its user: only blocks and leadership messages are",
                      wire::TypeName(message.content));
  }
  SignAndEmit(message);
  return {};
}

base::Handle GossipService::SendByCriteria(
    const wire::Message& message, SendCriteria criteria,
    std::move_only_function<void(base::Result<std::vector<comm::AckResult>>)> done) {
  using Outcome = base::Result<std::vector<comm::AckResult>>;
  auto later = [this, &done](Outcome outcome) {
    return environment_.executor.After(
        base::Duration::zero(),
        [done = std::move(done), outcome = std::move(outcome)]() mutable { done(std::move(outcome)); });
  };
  if (criteria.max_peers == 0) return later(std::vector<comm::AckResult>());
  if (criteria.timeout <= base::Duration::zero()) {
    return later(base::Fail(ErrorCode::kInvalid, "acknowledgements need a timeout above zero"));
  }
  std::vector<spreading::Peer> pool;
  if (criteria.channel.empty()) {
    pool = discovery_.Alive();
  } else if (const Channel* channel = Find(criteria.channel); channel != nullptr) {
    for (auto& member : channel->Members()) pool.push_back(std::move(member.peer));
  } else {
    return later(base::Fail(ErrorCode::kNotFound, "channel '{}' is not joined", criteria.channel));
  }
  const auto chosen = spreading::SelectPeers(
      environment_.random, criteria.max_peers, pool,
      [&](const spreading::Peer& peer) { return !criteria.is_eligible || criteria.is_eligible(peer); });
  if (chosen.size() < criteria.min_ack) {
    return later(base::Fail(ErrorCode::kUnavailable, "{} peers must acknowledge and only {} can be asked",
                            criteria.min_ack, chosen.size()));
  }
  std::vector<comm::RemotePeer> peers;
  for (const spreading::Peer* peer : chosen) peers.push_back(peer->remote());
  auto answered = [min_ack = criteria.min_ack, done = std::move(done)](std::vector<comm::AckResult> results) mutable {
    const auto [acknowledged, outcomes] = comm::AckSummary(results);
    if (acknowledged >= min_ack) return done(std::move(results));
    done(base::Fail(ErrorCode::kUnavailable, "{} of {} peers acknowledged{}", acknowledged, min_ack, outcomes));
  };
  return comm_.SendWithAck(message, criteria.timeout, criteria.min_ack, peers, std::move(answered));
}

// --- queries and updates ---------------------------------------------------------------------------------------------

Channel* GossipService::Find(const std::string& name) const {
  const auto found = channels_.find(name);
  return found == channels_.end() ? nullptr : found->second.channel.get();
}

bool GossipService::IsOrgInChannel(const std::string& name, const std::string& organization) const {
  const Channel* channel = Find(name);
  return channel != nullptr && channel->IsOrgInChannel(organization);
}

bool GossipService::IsEligible(const std::string& name, const wire::PkiId& pki_id) const {
  const Channel* channel = Find(name);
  return channel != nullptr && channel->IsEligible(pki_id);
}

std::vector<std::string> GossipService::Channels() const {
  std::vector<std::string> names;
  for (const auto& [name, joined] : channels_) names.push_back(name);
  return names;
}

void GossipService::Send(const wire::Message& message, const std::vector<comm::RemotePeer>& peers) {
  comm_.Send(wire::UnsignedEnvelope(message), peers);
}

std::vector<ChannelMember> GossipService::PeersOfChannel(const std::string& channel) const {
  const Channel* found = Find(channel);
  return found == nullptr ? std::vector<ChannelMember>() : found->Members();
}
membership::Member GossipService::SelfMembershipInfo() const { return *discovery_.Lookup(mapper_.own_pki_id()); }
std::optional<wire::Envelope> GossipService::SelfChannelInfo(const std::string& channel) const {
  Channel* found = Find(channel);
  return found == nullptr ? std::nullopt : found->state_infos().own_state_info();
}

AcceptedMessages GossipService::Accept(std::string name, std::function<bool(const ReceivedMessage&)> predicate,
                                       std::size_t capacity) {
  return accepted_.Subscribe(
      std::move(name),
      [predicate = std::move(predicate)](const ReceivedMessagePtr& message) {
        return predicate == nullptr || predicate(*message);
      },
      capacity);
}
AcceptedMessages GossipService::AcceptUnvalidated(std::string name,
                                                  std::function<bool(const ReceivedMessage&)> predicate,
                                                  std::size_t capacity) {
  return comm_.Accept(std::move(name), std::move(predicate), capacity);
}

void GossipService::UpdateLedgerHeight(const std::string& channel, std::uint64_t height, std::uint64_t advertised) {
  if (Channel* found = Find(channel)) {
    found->state_infos().SetLedgerHeight(advertised);
    found->blocks().SetLedgerHeight(height);
  }
}
void GossipService::UpdateChaincodes(const std::string& channel, std::vector<wire::Chaincode> chaincodes) {
  if (Channel* found = Find(channel)) found->state_infos().SetChaincodes(std::move(chaincodes));
}
void GossipService::SuspectPeers(std::move_only_function<void()> done) {
  mapper_.Suspect([](const msp::IdentityMapper::Entry&) { return true; }, std::move(done));
}

}  // namespace grapevine::channel
