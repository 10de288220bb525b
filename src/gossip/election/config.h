// Settings of leader election (docs/protocol/election.md#settings).
#pragma once

#include <cstdint>

#include "base/executor.h"
#include "base/settings.h"

namespace grapevine::election {

using namespace std::chrono_literals;  // NOLINT: 5s in the defaults below

// Decides which peers pull blocks from the ordering service: the static leaders, or one elected leader per organisation
// and channel.
struct ElectionConfig {
  bool use_leader_election = false;  // excludes org_leader
  base::DerivedFlag org_leader = base::DerivedFlag::Unset(false);
  base::Duration startup_grace_period = 15s;
  base::Duration membership_sample_interval = 1s;
  // This must be equal on all peers of an organisation.
  base::Duration leader_alive_threshold = base::kDefaultLeaderAliveThreshold;
  base::Duration leader_election_duration = 5s;

  // A node whose ledger lacks more blocks than this of what half of its organisation has does not stand while a better
  // one may (docs/protocol/election.md#far-behind). 0: every node stands, as in Fabric.
  std::uint64_t max_blocks_behind = 100;
  // It has no key, and is off only in the simulations that show what it prevents
  // (docs/protocol/mixed.md#standby-delivery).
  bool standby_delivery = true;

  // How often a leader declares itself, and for how long one that yielded does not stand again.
  base::Duration declaration_period() const { return leader_alive_threshold / 2; }
  base::Duration yield_period() const { return 6 * leader_alive_threshold; }
  // A declaration that is so late makes a follower look whether its leader is still there.
  base::Duration late_declaration() const { return declaration_period() + declaration_period() / 5; }
  // A peer that no other outbids declares itself within this time of its proposal.
  base::Duration proposal_lifetime() const { return leader_election_duration + declaration_period() / 5; }
  // The longest time from a leader's last declaration until an organisation of Fabric peers has a new leader: two
  // windows and an election. A node that is far behind waits so long for others.
  base::Duration failover_bound() const { return 2 * leader_alive_threshold + leader_election_duration; }

  friend bool operator==(const ElectionConfig&, const ElectionConfig&) = default;
};

}  // namespace grapevine::election
