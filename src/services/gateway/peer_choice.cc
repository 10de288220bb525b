#include "services/gateway/peer_choice.h"

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>
#include <tuple>
#include <utility>

namespace grapevine::services {

namespace {

// Returns the height from which peers count as equal. While some peers are ahead, only the highest count. Otherwise all
// peers that have the blocks of a while ago share the work.
std::uint64_t SufficientHeight(const std::vector<Member>& members, GatewayChannel& channel) {
  std::uint64_t highest = 0;
  for (const Member& member : members) highest = std::max(highest, member.height);
  return highest > channel.judged.height() ? highest : channel.settled.Get();
}

// Takes it out of the list. This peer is missing while it has not told the others that it takes part.
Member TakeSelf(const Members& known, std::vector<Member>& members) {
  auto self = std::ranges::find_if(members, &Member::is_self);
  if (self != members.end()) {
    Member found = std::move(*self);
    members.erase(self);
    return found;
  }
  std::vector<Member> everybody = known.Known();
  self = std::ranges::find_if(everybody, &Member::is_self);
  return self == everybody.end() ? Member() : std::move(*self);
}

MemberList ListMembers(const GatewayContext& context, const GatewayChannel& channel) {
  MemberList list;
  if (channel.members != nullptr) {
    list.others = channel.members->OfChannel(channel.judged.config()->channel_id());
    list.self = TakeSelf(*channel.members, list.others);
  }
  list.self.organization = context.identity.msp->id();
  list.self.identity = context.identity.identity;
  list.self.is_self = true;
  return list;
}

}  // namespace

bool HasChaincode(const Member& member, const std::string& chaincode) {
  return std::ranges::find(member.chaincodes, chaincode, &wire::Chaincode::name) != member.chaincodes.end();
}

// A Fabric peer need not name any chaincode: then its gateway asks those of other organisations.
bool TakesCalls(const Member& member) {
  return !member.is_self && std::ranges::none_of(member.chaincodes, [](const wire::Chaincode& chaincode) {
    return chaincode.metadata.view() == kPassesCallsOn;
  });
}

ChannelPeers ListPeers(GatewayContext& context, GatewayChannel& channel, const std::string& chaincode) {
  ChannelPeers peers{
      .list = channel.recent_members.Get(context.environment.executor, [&] { return ListMembers(context, channel); }),
      .others = {}};
  const std::uint64_t enough = SufficientHeight(peers.list->others, channel);
  for (const Member& member : peers.list->others) {
    if (!member.endpoint.empty()) peers.others.push_back(&member);
  }
  if (peers.others.size() < 2) return peers;
  context.environment.random.Shuffle(peers.others);
  // Equal ones keep their order.
  std::multimap<std::tuple<bool, bool, std::uint64_t>, const Member*, std::greater<>> sorted;
  for (const Member* member : peers.others) {
    sorted.emplace(std::tuple(!context.peers.IsAvoided(AddressOf(*member)), HasChaincode(*member, chaincode),
                              std::min(member->height, enough)),
                   member);
  }
  std::ranges::copy(sorted | std::views::values, peers.others.begin());
  return peers;
}

bool KnowsMore(const GatewayContext& context, const GatewayChannel& channel, const Member& peer) {
  return peer.height > channel.judged.height() && !context.peers.IsAvoided(AddressOf(peer));
}

std::vector<const Member*> InOrder(const GatewayContext& context, const GatewayChannel& channel,
                                   const ChannelPeers& peers) {
  std::vector<const Member*> all = peers.others;
  const auto place =
      std::ranges::find_if_not(all, [&](const Member* peer) { return KnowsMore(context, channel, *peer); });
  all.insert(place, &peers.list->self);
  return all;
}

}  // namespace grapevine::services
