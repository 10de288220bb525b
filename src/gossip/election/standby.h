// Replaces a leader that has ended, without the wait of Fabric's election (docs/protocol/mixed.md#standby-delivery).
#pragma once

#include <optional>
#include <string>

#include "channel/gossip_service.h"
#include "election/leader_election.h"

namespace grapevine::election {

// One follower of an organisation with Fabric's peers watches its connection to the leader. It pulls no blocks until it
// has declared itself, because a second source can strand a Fabric 3 leader. Use it on the executor of `gossip`.
class Standby {
 public:
  // The references are borrowed and must outlive it.
  Standby(base::Executor& executor, channel::GossipService& gossip, LeaderElection& election, std::string channel);
  Standby(const Standby&) = delete;
  Standby& operator=(const Standby&) = delete;

  // Sets whether this peer could lead, and finds out whether it is the standby. Call it periodically.
  void Update(bool is_candidate);

 private:
  void Watch();
  void Probe();
  void Probed(bool is_reachable);

  base::Executor& executor_;
  channel::GossipService& gossip_;
  LeaderElection& election_;
  std::string channel_;
  bool is_chosen_ = false;
  wire::PkiId leader_;
  bool was_connected_ = false;
  // This is how long the last probe of the leader took. It is empty unless that succeeded: behind a firewall a failed
  // dial says nothing about the leader.
  std::optional<base::Duration> probe_time_;
  std::optional<base::SteadyTime> probed_;  // when the last probe of the leader began
  base::Handle probe_;
  base::Handle probe_timeout_;
  base::Handle next_look_;
};

}  // namespace grapevine::election
