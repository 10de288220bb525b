// Decides what the differences of other peers mean for this one. Nothing proves what a peer claims, so no single
// organisation can stop this peer, and a tie stops neither side.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "node/agreement/peer_comparison.h"
#include "wire/pki_id.h"

namespace grapevine::node {

struct ComparedPeer {
  spreading::Peer address{};
  std::uint64_t height = 0;  // 0 if gossip no longer lists it in the channel
  PeerComparison::Question last_question{};
  base::SteadyTime asked_at{};
  PeerResults results{};

  // Returns whether the peer has the differing block, and has still to be asked about it.
  bool IsUnasked(std::uint64_t block) const {
    return block != 0 && height > block && last_question.disputed != block && !results.difference &&
           !results.Confirms(block);
  }
};
using ComparedPeers = std::map<wire::PkiId, ComparedPeer>;

enum class AgreementState : std::uint8_t {
  kAgreed,    // No peer is known to differ.
  kAlarm,     // A peer differs, and this peer serves.
  kDisputed,  // This peer is outvoted, and refuses applications.
};

struct AgreementVote {
  AgreementState state = AgreementState::kAgreed;
  // These describe the difference that is nearest to outvoting this peer. The block is 0 in the state kAgreed.
  StateDifference difference{};
  spreading::Peer dissenter{};
};

// This peer is outvoted if the organisations with one same other result outnumber those that confirm it. Its own always
// confirms it, so that takes at least two. An organisation whose peers differ from each other counts on both sides. A
// difference in one of the `dismissed` blocks is only an alarm.
AgreementVote CountAgreementVotes(const ComparedPeers& peers, const std::string& own_organization,
                                  const std::set<std::uint64_t>& dismissed);

}  // namespace grapevine::node
