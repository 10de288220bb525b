// What lets a peer of a scenario endorse: an endorser over its channels, which runs the scenario's chaincode.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "chaincode/chaincodes.h"
#include "chaincode/installed_packages.h"
#include "endorsement/endorser.h"
#include "node/followed_channel.h"
#include "node/private_set_distributor.h"
#include "scenario/shop.h"
#include "simulation/node_peer.h"

namespace grapevine::scenario {

// One process of the peer: destroyed before that ends.
class EndorsingPeer {
 public:
  // `peer` runs. It signs as the organisation of TransactionMaker.
  explicit EndorsingPeer(simulation::NodePeer& peer);

  // `done` gets the answer to a serialised protos.SignedProposal, unless the process ends before. Nothing happens while
  // the peer has not judged the channel's first block.
  void Endorse(const std::string& channel, base::Bytes signed_proposal,
               std::move_only_function<void(base::UnaryResult)> done);

 private:
  simulation::NodePeer& peer_;
  Shop shop_;
  chaincode::Chaincodes chaincodes_;
  chaincode::InstalledPackages packages_;
  node::PrivateSetDistributor private_sets_;
  std::map<std::string, node::FollowedChannel> channels_;
  endorsement::Endorser endorser_;
};

}  // namespace grapevine::scenario
