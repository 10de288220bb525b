#include "node/applications/gossip_members.h"

#include <variant>

#include "channel/withdrawal.h"
#include "wire/message.h"

namespace grapevine::node {

namespace {

services::Member WithStateInfo(services::Member member, const wire::Properties& properties,
                               const wire::Envelope& state_info) {
  member.height = properties.ledger_height;
  member.chaincodes = properties.chaincodes;
  member.state_info = state_info.encoded();
  // Discovery omits a withdrawn peer, and the gateways of other peers ask it only as a last resort.
  if (channel::IsWithdrawn(properties)) {
    member.external_endpoint.clear();
    member.chaincodes = {services::LifecycleOfNode()};
  }
  return member;
}

}  // namespace

services::Member GossipMembers::Describe(const membership::Member& member) const {
  const auto identity = gossip_.identities().Get(member.peer.pki_id);
  return {.organization = member.peer.organization,
          .identity = identity ? identity->identity : base::Bytes(),
          .endpoint = member.peer.endpoint,
          .external_endpoint = member.peer.external_endpoint,
          .alive = member.envelope.WithoutSecret().encoded(),
          .is_self = member.peer.pki_id == gossip_.Self().pki_id,
          .incarnation = member.timestamp.incarnation};
}

// Applications get the signed message, too: before there is one that says where this peer is, it is hidden from them.
services::Member GossipMembers::DescribeSelf() const {
  const membership::Member member = gossip_.SelfMembershipInfo();
  const auto message = wire::DecodeMessage(member.envelope.payload());
  const auto* alive = message ? message->As<wire::AliveMessage>() : nullptr;
  services::Member self = Describe(member);
  self.external_endpoint = alive == nullptr ? base::Endpoint() : alive->membership.endpoint;
  return self;
}

std::vector<services::Member> GossipMembers::OfChannel(const std::string& channel) const {
  std::vector<services::Member> members;
  if (const auto own = gossip_.SelfChannelInfo(channel)) {
    const auto message = wire::DecodeMessage(own->payload());
    const auto* info = message ? std::get_if<wire::StateInfo>(&message->content) : nullptr;
    if (info != nullptr && info->properties) {
      members.push_back(WithStateInfo(DescribeSelf(), *info->properties, *own));
      // A withdrawn peer still executes the calls that reach it.
      if (channel::IsWithdrawn(*info->properties)) {
        members.back().chaincodes = gossip_.FindChannel(channel)->state_infos().own_chaincodes();
      }
    }
  }
  for (const channel::ChannelMember& peer : gossip_.PeersOfChannel(channel)) {
    const auto known = gossip_.membership().Lookup(peer.peer.pki_id);
    if (!known || !known->alive) continue;
    members.push_back(WithStateInfo(Describe(*known), peer.properties, peer.state_info));
  }
  return members;
}

std::vector<services::Member> GossipMembers::Known() const {
  std::vector<services::Member> members = {DescribeSelf()};
  for (const membership::Member& member : gossip_.membership().Members()) members.push_back(Describe(member));
  return members;
}

}  // namespace grapevine::node
