#include "services/gateway/peer_choice.h"

#include <algorithm>
#include <functional>
#include <map>
#include <tuple>
#include <utility>

namespace grapevine::services {

namespace {

// Returns the height from which peers count as equal. While some peers are ahead, only the highest count. Otherwise all
// peers that have the blocks of a while ago share the work.
std::uint64_t SufficientHeight(const std::vector<Member>& members, GatewayChannel& channel) {
  std::uint64_t highest = 0;
  for (const Member& member : members) highest = std::max(highest, member.is_self ? 0 : member.height);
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
  ChannelPeers peers;
  if (channel.members != nullptr) {
    std::vector<Member> members = channel.members->OfChannel(channel.judged.config()->channel_id());
    context.environment.random.Shuffle(members);
    const std::uint64_t enough = SufficientHeight(members, channel);
    peers.self = TakeSelf(*channel.members, members);
    std::erase_if(members, [](const Member& member) { return member.endpoint.empty(); });
    const auto worth = [&](const Member& member) {
      return std::tuple(!context.peers.IsAvoided(AddressOf(member)), HasChaincode(member, chaincode),
                        std::min(member.height, enough));
    };
    // Equal ones keep their order.
    std::multimap<std::tuple<bool, bool, std::uint64_t>, Member, std::greater<>> sorted;
    for (Member& member : members) {
      const auto value = worth(member);
      sorted.emplace(value, std::move(member));
    }
    for (auto& [unused, member] : sorted) peers.others.push_back(std::move(member));
  }
  peers.self.organization = context.identity.msp->id();
  peers.self.identity = context.identity.identity;
  peers.self.is_self = true;
  return peers;
}

bool KnowsMore(const GatewayContext& context, const GatewayChannel& channel, const Member& peer) {
  return peer.height > channel.judged.height() && !context.peers.IsAvoided(AddressOf(peer));
}

std::vector<Member> InOrder(const GatewayContext& context, const GatewayChannel& channel, ChannelPeers peers) {
  const auto place =
      std::ranges::find_if_not(peers.others, [&](const Member& peer) { return KnowsMore(context, channel, peer); });
  peers.others.insert(place, std::move(peers.self));
  return std::move(peers.others);
}

}  // namespace grapevine::services
