#include "channel/channel.h"

#include <utility>

#include "channel/fabric_metrics.h"
#include "channel/marks.h"
#include "channel/refusal.h"
#include "msp/channel_mac.h"
#include "wire/tag.h"

namespace grapevine::channel {

using comm::ReceivedMessagePtr;
using spreading::Ticket;

Channel::Channel(base::Environment environment, ChannelParts parts, std::string name, ChannelConfig config,
                 Observers observers)
    : environment_(std::move(environment)),
      parts_(parts),
      name_(std::move(name)),
      observers_(std::move(observers)),
      duplicates_(environment_.metrics.GetCounter("gossip_channel_leadership_duplicates",
                                                  "Leadership messages that were not newer than the last one")),
      state_infos_(environment_, parts_, name_, config),
      meter_(environment_, name_),
      blocks_(environment_, parts_, state_infos_, name_, config, observers_.block, observers_.sink),
      tracker_(environment_, name_, config.tracker_interval,
               [this] {
                 state_infos_.ForgetUnknownPeers();
                 return state_infos_.Members();
               }),
      leadership_(config.leader_alive_threshold * 10, config.max_members) {
  state_infos_.SetRole(kSponsorRole, config.announces_blocks);
  state_infos_.SetObservers(
      {.height = [this](const wire::PkiId& peer, std::uint64_t height) { PeerHeight(peer, height); },
       .members = [this] { tracker_.Changed(); },
       .added = observers_.delivered});
  blocks_.SetOnAccepted([this](const ReceivedMessagePtr& message) {
    meter_.Arrived(message->message().As<wire::DataMessage>()->payload.number);
    if (observers_.delivered) observers_.delivered(message);
  });
  RegisterPrivateDataMetrics(environment_.metrics, name_);
}

bool Channel::Configure(const JoinMessage& join) {
  if (join.organizations.empty()) {
    environment_.log.Warn("channel {}: ignoring configuration {}, which has no organisations", name_, join.sequence);
    return false;
  }
  if (configured_ && join.sequence < configuration_.sequence) {
    environment_.log.Warn("channel {}: ignoring configuration {}, {} is in force", name_, join.sequence,
                          configuration_.sequence);
    return false;
  }
  const bool was_configured = std::exchange(configured_, true);
  const bool was_member = !organizations_.empty();
  configuration_ = join;
  organizations_ = {join.organizations.begin(), join.organizations.end()};
  const bool is_member = organizations_.contains(own_organization());
  if (!is_member) organizations_.clear();
  state_infos_.SetOrganizations(organizations_);
  blocks_.SetEpoch(join.sequence);
  tracker_.Changed();
  if (!is_member && was_member) {
    environment_.log.Error("channel {}: {} is not in configuration {}: nothing more is exchanged until it is in again",
                           name_, own_organization(), join.sequence);
  } else if (!is_member && !was_configured) {
    // A new organisation's peer passes all configurations from before its admission.
    environment_.log.Warn("channel {}: {} is not in configuration {}: nothing is exchanged until a later one admits it",
                          name_, own_organization(), join.sequence);
  }
  if (!is_member) return false;
  if (!std::exchange(started_, true)) {
    state_infos_.Start();
    blocks_.Start();
  }
  return true;
}

void Channel::Leave() {
  if (std::exchange(left_, true)) return;
  state_infos_.SetLeft();
  blocks_.Leave();
  tracker_.Changed();
}

void Channel::PeerHeight(const wire::PkiId& peer, std::uint64_t height) {
  meter_.Known(height);
  blocks_.PeerHeight(peer, height);
  height_observers_.Tell(peer, height);
}

void Channel::Refuse(const comm::ReceivedMessage& received, const char* reason) {
  CountRefusal(environment_.metrics, wire::TypeName(received.message().content), reason);
}

// --- receiving -------------------------------------------------------------------------------------------------------

bool Channel::IsAboutThisChannel(const comm::ReceivedMessage& received) const {
  const wire::Message& message = received.message();
  if (const auto* info = message.As<wire::StateInfo>()) {
    // A cached state info has already passed the MAC check.
    return state_infos_.Holds(received.envelope()) ||
           info->channel_mac.view() == msp::ChannelMac(info->pki_id, name_).view();
  }
  if (const auto* request = message.As<wire::StateInfoPullRequest>()) {
    return request->channel_mac.view() == msp::ChannelMac(received.connection().pki_id, name_).view();
  }
  return message.channel == name_;
}

const char* Channel::CommonChecks(const comm::ReceivedMessage& received) const {
  const wire::Message& message = received.message();
  if (received.connection().pki_id == wire::PkiId()) return "no_sender";
  if (!IsAboutThisChannel(received)) return message.channel.empty() ? "MAC" : "channel";
  if (!wire::IsChannelRestricted(message.tag)) return "tag";
  return organizations_.contains(received.connection().organization) ? nullptr : "sender_organization";
}

void Channel::Handle(const ReceivedMessagePtr& received, const Ticket& ticket) {
  if (const char* reason = CommonChecks(*received)) return Refuse(*received, reason);
  const wire::Message& message = received->message();
  if (message.As<wire::StateInfo>() != nullptr) return state_infos_.HandleStateInfo(received, ticket);
  if (message.As<wire::StateInfoSnapshot>() != nullptr) return state_infos_.HandleSnapshot(received, ticket);
  if (message.As<wire::StateInfoPullRequest>() != nullptr) return state_infos_.HandlePullRequest(received);
  if (wire::IsRemoteStateMessage(message)) return;  // state transfer has a subscription of its own
  if (left_) return Refuse(*received, "channel_left");
  if (message.As<wire::DataMessage>() != nullptr) return blocks_.HandleBlock(received, ticket);
  if (message.As<wire::LeadershipMessage>() != nullptr) return HandleLeadership(received, ticket);
  if (wire::PullTypeOf(message) != wire::PullType::kBlock) return Refuse(*received, "unexpected");
  if (const char* reason = CheckPull(*received)) return Refuse(*received, reason);
  blocks_.HandlePull(received, ticket);
}

// Blocks are pulled only within an organisation. Across organisations, one of the blocks could be the configuration
// that removes the requester from the channel.
const char* Channel::CheckPull(const comm::ReceivedMessage& received) const {
  if (received.connection().organization != own_organization()) return "foreign_organization";
  return state_infos_.IsEligible(received.connection().pki_id) ? nullptr : "not_eligible";
}

const char* Channel::CheckLeadership(const comm::ReceivedMessage& received) const {
  const auto& leadership = *received.message().As<wire::LeadershipMessage>();
  if (!organizations_.contains(own_organization())) return "sender_organization";
  if (received.connection().organization != own_organization()) return "foreign_organization";
  if (leadership.pki_id == parts_.mapper.own_pki_id()) return "own";
  if (leadership.timestamp.incarnation == 0) return "no_timestamp";
  const std::string originator = parts_.mapper.OrganizationOf(leadership.pki_id);
  if (originator.empty()) return "unknown_identity";
  return originator == own_organization() ? nullptr : "foreign_originator";
}

void Channel::HandleLeadership(const ReceivedMessagePtr& message, const Ticket& ticket) {
  if (const char* reason = CheckLeadership(*message)) return Refuse(*message, reason);
  const auto& leadership = *message->message().As<wire::LeadershipMessage>();
  leadership_.Expire(environment_.executor.Now());
  if (!leadership_.WouldAccept(leadership.pki_id, leadership.timestamp)) return duplicates_.Add();
  auto verified = [this, message, ticket](const base::Result<void>& result) {
    if (!result) return Refuse(*message, "signature");
    AcceptLeadership(message);
  };
  parts_.verifier.Verify(leadership.pki_id, message->envelope(), lifetime_.Guard(std::move(verified)));
}

// Repeats the checks, because the configuration or the membership may have changed during the signature check.
void Channel::AcceptLeadership(const ReceivedMessagePtr& message) {
  if (left_) return Refuse(*message, "channel_left");
  if (const char* reason = CheckLeadership(*message)) return Refuse(*message, reason);
  const auto& leadership = *message->message().As<wire::LeadershipMessage>();
  if (!leadership_.Add(leadership.pki_id, leadership.timestamp, {}, environment_.executor.Now())) {
    return duplicates_.Add();
  }
  if (observers_.delivered) observers_.delivered(message);
}

}  // namespace grapevine::channel
