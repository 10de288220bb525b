#include "node/agreement/agreement_votes.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <tuple>
#include <utility>

namespace grapevine::node {

AgreementVote CountAgreementVotes(const ComparedPeers& peers, const std::string& own_organization,
                                  const std::set<std::uint64_t>& dismissed) {
  struct Side {
    AgreementVote vote;
    std::set<std::string_view> organizations;
  };
  std::map<std::pair<std::uint64_t, std::string_view>, Side> sides;
  for (const auto& [id, peer] : peers) {
    const auto& difference = peer.results.difference;
    if (!difference) continue;
    Side& side = sides[{difference->block, difference->their_result}];
    side.vote = {AgreementState::kAlarm, *difference, peer.address};
    side.organizations.insert(peer.address.organization);
  }
  AgreementVote worst;
  std::tuple<AgreementState, bool, std::ptrdiff_t> worst_rank{};
  for (auto& [result, side] : sides) {
    const std::uint64_t block = result.first;
    std::set<std::string_view> confirming = {own_organization};
    // Unasked peers count for this peer, or a minority that happens to be asked first would stop it.
    std::set<std::string_view> may_confirm = confirming;
    for (const auto& [id, peer] : peers) {
      if (peer.results.Confirms(block)) confirming.insert(peer.address.organization);
      if (peer.results.Confirms(block) || peer.IsUnasked(block)) may_confirm.insert(peer.address.organization);
    }
    const bool counts = !dismissed.contains(block);
    if (counts && side.organizations.size() > may_confirm.size()) side.vote.state = AgreementState::kDisputed;
    // All majorities rank alike, so that the earliest block wins among them.
    const std::ptrdiff_t lead = std::min<std::ptrdiff_t>(std::ssize(side.organizations) - std::ssize(confirming), 1);
    if (const std::tuple rank(side.vote.state, counts, lead); rank > worst_rank) {
      worst_rank = rank;
      worst = side.vote;
    }
  }
  return worst;
}

}  // namespace grapevine::node
