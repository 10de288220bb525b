// Decides whether a follower pulls blocks from the ordering service too, so that the end of a leader leaves no gap
// among Fabric's peers (docs/protocol/mixed.md#standby-delivery).
#pragma once

#include <cstdint>

#include "channel/gossip_service.h"
#include "election/leader_election.h"

namespace grapevine::election {

// What the state infos say about the other peers of this organisation in a channel.
struct StandbyView {
  bool has_fabric_peer = false;        // A sibling follows no trees.
  bool has_other_standby = false;      // A sibling that is not far behind can be the standby.
  bool has_preferred_standby = false;  // Such a sibling has a smaller PKI-ID, and is not the leader.
  bool has_grapevine_leader = false;   // A sibling that follows trees leads, and has not offered the leadership.

  // Returns whether only Fabric's election could replace this peer as the source of blocks.
  bool is_alone() const { return has_fabric_peer && !has_other_standby; }
  // A standby goes on when the last Fabric peer has gone, because that may have been the leader.
  bool ShouldPull(bool pulls) const {
    return (has_fabric_peer || pulls) && !has_grapevine_leader && !has_preferred_standby;
  }
};

// `height` is that of this peer's ledger. Call it on the executor of `gossip`.
StandbyView FindStandbyView(const channel::GossipService& gossip, const channel::StateInfoExchange& state_infos,
                            const LeaderElection& election, std::uint64_t height);

}  // namespace grapevine::election
