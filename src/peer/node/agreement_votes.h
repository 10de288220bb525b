// Decides what the differences of other peers mean for this one. Nothing proves what a peer claims.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "node/peer_comparison.h"
#include "wire/pki_id.h"

namespace grapevine::node {

struct ComparedPeer {
  std::string name;  // its endpoint and organisation
  std::string organization;
  bool is_fabric = false;  // It does not call itself a Grapevine peer.
  std::uint64_t last_round = 0;
  PeerResults results{};
};
using ComparedPeers = std::map<wire::PkiId, ComparedPeer>;

struct AgreementVote {
  enum class Outcome : std::uint8_t {
    kAgreed,       // No peer differs, or as many organisations confirm this peer.
    kUnconfirmed,  // A peer differs, but its word is not enough to take this one out of service.
    kDisputed,
  };
  Outcome outcome = Outcome::kAgreed;
  const ComparedPeer* dissenter = nullptr;  // the one to name; null if no peer differs
  bool has_fabric_dissenter = false;
};

// Each organisation has one vote. Grapevine peers share their faults, so they confirm nothing against a Fabric peer. A
// dispute needs a peer of the own organisation, or two other organisations; if the channel has only one other, two of
// its peers. The result points into `peers`.
AgreementVote CountAgreementVotes(const ComparedPeers& peers, const std::string& own_organization,
                                  std::size_t organizations);

}  // namespace grapevine::node
