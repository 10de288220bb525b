// Replaces an elected leader that reaches no orderer by a follower that does
// (docs/protocol/election.md#a-leader-that-is-cut-off).
#pragma once

#include <cstdint>
#include <optional>

#include "delivery/deliver_client.h"
#include "delivery/height_query.h"
#include "delivery/orderer_probe.h"
#include "election/leader_election.h"
#include "node/channel_context.h"

namespace grapevine::node {

// It plays the leader's part or the follower's, whichever this peer is. A leader cannot tell a cut from an outage of
// the orderers, so it only says that it is cut off, and its followers decide. Use it on one executor.
class CutOffWatch {
 public:
  // `election` is borrowed and must outlive the watch.
  CutOffWatch(ChannelContext context, election::LeaderElection& election);
  CutOffWatch(const CutOffWatch&) = delete;
  CutOffWatch& operator=(const CutOffWatch&) = delete;

  // Probes the orderers while no blocks arrive. Call it at each SupplyConfig::interval. `deliver` is null while this
  // peer does not lead.
  void UpdateAsLeader(const delivery::DeliverClient* deliver);
  // Starts or stops asking the orderers on behalf of a leader that is cut off. Call it at each interval, and after each
  // message of the leader.
  void UpdateAsFollower(bool can_store_blocks);

 private:
  base::Executor& executor() const { return context_.environment.executor; }
  void Probed(bool is_reached);
  void AskOrderers(bool is_confirmation);
  void Answered(bool is_confirmation, bool is_reached);

  ChannelContext context_;
  delivery::OrdererStreamContext orderers_;
  election::LeaderElection& election_;

  std::optional<delivery::OrdererProbe> probe_;  // set while this peer leads other Grapevine peers
  base::SteadyTime answered_{};                  // when a probe last reached an orderer

  wire::PkiId cut_off_leader_;  // empty unless this peer would replace it
  std::uint64_t attempts_ = 0;  // the attempts to replace it that have failed
  std::optional<delivery::HeightQuery> query_;
  base::Handle next_query_;
};

}  // namespace grapevine::node
