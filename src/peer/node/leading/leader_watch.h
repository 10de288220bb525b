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
  // Whether a leader is being ignored. This node then pulls blocks for itself, because the next leader may be no
  // better.
  bool has_left_leader() const;
  // Whether this node has heard a leader that it does not ignore.
  bool follows_successor() const;

 private:
  // A leader that has lost a trial.
  struct Loser {
    std::uint64_t losses = 0;
    base::SteadyTime seen{};  // when it last lost, or was in the middle of a message while it was ignored
    bool is_ignored = false;
  };

  base::SteadyTime Now() const { return parts_.context.environment.executor.Now(); }
  // Whether the peer is in the middle of a message of this channel.
  bool IsSending(const wire::PkiId& peer) const;
  // Returns the leader if this node is waiting for one of its messages. While it follows no leader, that may be
  // any peer of the organisation.
  std::optional<wire::PkiId> FindAwaited() const;
  // Whether at least half of the other followers have the next block. Then the leader is not the slow end.
  bool AreOthersAhead(const wire::PkiId& leader) const;
  void BeginTrial(const wire::PkiId& leader);
  void EndTrial();
  void Forgive();

  Parts parts_;
  base::Duration interval_;
  base::Duration alive_threshold_;
  base::Duration waited_{};       // for the leader, without a pause
  delivery::RateMeter meter_;     // of all peers, because they share this node's line
  std::uint64_t due_height_ = 0;  // what the leader had when the wait began
  bool has_led_ = false;          // during the wait
  bool is_waiting_ = false;       // at the last look
  std::optional<delivery::OrdererTrial> trial_;
  wire::PkiId tried_leader_;
  std::uint64_t rate_before_trial_ = 0;
  std::uint64_t lost_trials_ = 0;  // by orderers
  base::SteadyTime next_trial_{};
  std::map<wire::PkiId, Loser> losers_;
};

}  // namespace grapevine::node
