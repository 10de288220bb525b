#include "services/gateway/peer_choice.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

namespace grapevine::services {

namespace {

// Returns the height from which peers count as equal. While some peers are ahead, only the highest count. Otherwise all
// peers that have the blocks of a while ago share the work.
std::uint64_t SufficientHeight(const std::vector<Member>& members, GatewayChannel& channel) {
  std::uint64_t highest = 0;
  for (const Member& member : members) highest = std::max(highest, member.height);
  return highest > channel.view.height() ? highest : channel.settled.Get();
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

MemberList ListMembers(GatewayContext& context, GatewayChannel& channel) {
  MemberList list;
  list.others = context.members.OfChannel(channel.view.config()->channel_id());
  list.self = TakeSelf(context.members, list.others);
  for (Member& member : list.others) {
    if (channel.progress.See(member)) context.peers.NoteRestart(AddressOf(member));
    if (channel.is_behind()) member.height = channel.progress.HeightOf(member);
  }
  list.self.organization = context.identity.msp->id();
  list.self.identity = context.identity.identity;
  list.self.is_self = true;
  return list;
}

// Equal peers keep their order. There are few different ranks.
void SortByRank(std::vector<RankedPeer>& peers) {
  if (peers.size() < 2) return;
  std::map<decltype(RankedPeer().rank()), std::vector<RankedPeer>, std::greater<>> by_rank;
  for (const RankedPeer& peer : peers) by_rank[peer.rank()].push_back(peer);
  auto next = peers.begin();
  for (const auto& [rank, equal] : by_rank) next = std::ranges::copy(equal, next).out;
}

}  // namespace

bool HasChaincode(const Member& member, const std::string& chaincode) {
  return std::ranges::find(member.chaincodes, chaincode, &wire::Chaincode::name) != member.chaincodes.end();
}

bool IsGrapevine(const Member& member) {
  return member.is_self || std::ranges::any_of(member.chaincodes, [](const wire::Chaincode& chaincode) {
           return chaincode.metadata.view() == kPassesCallsOn;
         });
}

// A Fabric peer need not name any chaincode: then its gateway asks those of other organisations.
bool TakesCalls(const Member& member) { return !IsGrapevine(member); }

bool MayPassOn(const RankedPeer& sibling, const ChannelPeers& peers, const ProposalRequest& request) {
  const auto executes = [&](const RankedPeer& peer) {
    return peer.has_chaincode && (request.organizations.empty() || request.Names(peer.member->organization));
  };
  return sibling.takes_calls && (executes(sibling) || std::ranges::none_of(peers.others, executes));
}

bool StandsIn(const RankedPeer& sibling, const GatewayChannel& channel, GatewayCall& call) {
  const auto& catch_up = channel.view.first_catch_up();
  if (!catch_up || catch_up->end == 0 || !sibling.has_chaincode || !KnowsMore(sibling, catch_up->end - 1)) return false;
  const auto is_passed_on = [](const auto& header) { return header.first == kPassedOnHeader; };
  return sibling.takes_calls || std::ranges::none_of(call.stream().metadata(), is_passed_on);
}

std::shared_ptr<const ChannelPeers> ListPeers(GatewayContext& context, GatewayChannel& channel,
                                              const std::string& chaincode) {
  const auto rank = [&](const std::shared_ptr<const MemberList>& list) {
    ChannelPeers peers{.list = list,
                       .self = {.member = &list->self, .has_chaincode = HasChaincode(list->self, chaincode)}};
    const std::uint64_t enough = SufficientHeight(list->others, channel);
    for (const Member& member : list->others) {
      if (member.endpoint.empty()) continue;
      peers.others.push_back({.member = &member,
                              .is_avoided = context.peers.IsAvoided(AddressOf(member)),
                              .has_chaincode = HasChaincode(member, chaincode),
                              .takes_calls = TakesCalls(member),
                              .height = std::min(member.height, enough)});
    }
    SortByRank(peers.others);
    for (const RankedPeer& peer : peers.others) peers.by_organization[peer.member->organization].push_back(peer);
    return peers;
  };
  return channel.recent_members.Get(
      context.environment.executor, chaincode, [&] { return ListMembers(context, channel); }, rank);
}

bool KnowsMore(const RankedPeer& peer, std::uint64_t height) {
  return peer.member->height > height && !peer.is_avoided;
}

std::vector<RankedPeer> InOrder(std::vector<RankedPeer> peers, base::Random& random) {
  random.Shuffle(peers);
  SortByRank(peers);
  return peers;
}

void InsertSelf(std::vector<RankedPeer>& ordered, const RankedPeer& self, std::uint64_t height) {
  ordered.insert(std::ranges::find_if_not(ordered, [&](const RankedPeer& peer) { return KnowsMore(peer, height); }),
                 self);
}

}  // namespace grapevine::services
