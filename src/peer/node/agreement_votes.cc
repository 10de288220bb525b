#include "node/agreement_votes.h"

#include <set>
#include <string_view>

namespace grapevine::node {

namespace {

// Counts the peers that differ in the same block as `dissenter`, and those that confirm this peer there.
AgreementVote VoteOnBlock(const ComparedPeers& peers, const ComparedPeer& dissenter, std::uint64_t block,
                          const std::string& own_organization, std::size_t organizations) {
  AgreementVote vote{.dissenter = &dissenter};
  std::set<std::string_view> against;
  std::size_t dissenters = 0;
  for (const auto& [id, peer] : peers) {
    if (!peer.results.difference || peer.results.difference->block != block) continue;
    against.insert(peer.organization);
    ++dissenters;
    vote.has_fabric_dissenter = vote.has_fabric_dissenter || peer.is_fabric;
  }
  std::set<std::string_view> confirming;
  bool is_confirmed_by_fabric = false;
  for (const auto& [id, peer] : peers) {
    if (!peer.results.Confirms(block) || (vote.has_fabric_dissenter && !peer.is_fabric)) continue;
    confirming.insert(peer.organization);
    is_confirmed_by_fabric = is_confirmed_by_fabric || peer.is_fabric;
  }
  if (confirming.size() >= against.size() || (is_confirmed_by_fabric && !vote.has_fabric_dissenter)) return vote;
  const bool is_credible =
      against.contains(own_organization) || against.size() > 1 || (organizations <= 2 && dissenters > 1);
  vote.outcome = is_credible ? AgreementVote::Outcome::kDisputed : AgreementVote::Outcome::kUnconfirmed;
  return vote;
}

}  // namespace

AgreementVote CountAgreementVotes(const ComparedPeers& peers, const std::string& own_organization,
                                  std::size_t organizations) {
  std::map<std::uint64_t, const ComparedPeer*> by_block;
  for (const auto& [id, peer] : peers) {
    if (!peer.results.difference) continue;
    const ComparedPeer*& named = by_block[peer.results.difference->block];
    if (named == nullptr || (peer.is_fabric && !named->is_fabric)) named = &peer;
  }
  AgreementVote worst;
  for (const auto& [block, dissenter] : by_block) {
    const AgreementVote vote = VoteOnBlock(peers, *dissenter, block, own_organization, organizations);
    if (worst.dissenter == nullptr || vote.outcome > worst.outcome) worst = vote;
  }
  return worst;
}

}  // namespace grapevine::node
