// Compares a slow leader with an orderer, and stops following it if that is faster
// (docs/protocol/election.md#a-slow-leader).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "channel/gossip_service.h"
#include "delivery/orderer_trial.h"
#include "delivery/rate_meter.h"
#include "election/leader_election.h"

namespace grapevine::node {

// Its owner calls Look at each interval. One executor.
class LeaderWatch {
 public:
  // The references are borrowed and must outlive the watch.
  struct Parts {
    delivery::OrdererStreamContext context;
    channel::GossipService& gossip;
    election::LeaderElection& election;
    ledger::BlockSink& blocks;
    std::function<std::vector<delivery::OrdererAddress>()> find_orderers;
  };

  // A declaration is overdue after `alive_threshold`.
  LeaderWatch(Parts parts, base::Duration interval, base::Duration alive_threshold);

  void Look();

 private:
  base::SteadyTime Now() const { return parts_.context.environment.executor.Now(); }
  // Whether the peer is in the middle of a message of this channel.
  bool IsSending(const wire::PkiId& peer) const;
  // Returns the leader if this node is waiting for one of its messages. While it follows no leader, that may be
  // any peer of the organisation.
  std::optional<wire::PkiId> FindAwaited() const;
  void BeginTrial();
  void EndTrial(const wire::PkiId& leader);
  void Forgive();

  Parts parts_;
  base::Duration interval_;
  base::Duration alive_threshold_;
  base::Duration waited_{};    // for the leader, without a pause
  delivery::RateMeter meter_;  // of all peers, because they share this node's line
  std::uint64_t next_block_ = 0;
  base::SteadyTime advanced_{};
  std::optional<delivery::OrdererTrial> trial_;
  std::uint64_t rate_before_trial_ = 0;
  bool was_stalled_ = false;  // no block had come for a long time before the trial
  bool is_waiting_ = false;   // at the last look
  std::uint64_t lost_trials_ = 0;
  base::SteadyTime next_trial_{};
  std::map<wire::PkiId, base::SteadyTime> ignored_;  // with the time when each was last seen sending
};

}  // namespace grapevine::node
