// Decides when an elected leader lets another peer take over (docs/protocol/election.md#handing-over).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/environment.h"
#include "delivery/deliver_client.h"
#include "election/leader_election.h"
#include "node/supply/supply_watch.h"

namespace grapevine::node {

// A leader gives way for two reasons. If it has no orderers, it makes an offer that it can withdraw. If it is slow, it
// resigns. Its owner calls Look at each interval. One executor.
class HandOver {
 public:
  // `election` is borrowed and must outlive it.
  HandOver(base::Environment environment, std::string channel, SupplyConfig config, election::LeaderElection& election);

  // `deliver` is null while this peer does not lead.
  void Look(const Supply& supply, const delivery::DeliverClient* deliver);

 private:
  // Returns whether this peer leads and has had an orderer lately.
  bool WatchOrderers(base::SteadyTime now, const Supply& supply, bool leads);
  // Withdraws an offer for lack of orderers once a leader has one again, or a former leader has stored another block.
  void WithdrawIfSupplied(const Supply& supply, bool leads, bool has_orderers);
  // Offers the leadership for lack of orderers, if the election allows it.
  void OfferAsCutOff(const Supply& supply);
  // Notes a late block, and resigns once another peer has the height of that moment, or the wait for that is over.
  void ResignIfSlow(base::SteadyTime now, const Supply& supply, const delivery::DeliverState& state);
  // Logs an offer of either kind, and begins the pause before the next one.
  void Offered(std::string_view reason);

  // This is the state of the rule for a leader without orderers.
  struct CutOff {
    std::optional<SupplyWatch> orderers;      // while this peer leads
    std::optional<std::uint64_t> offered_at;  // the height at the offer, until that is withdrawn
  };
  // This is the state of the rule for a slow leader.
  struct Slowness {
    std::optional<std::uint64_t> late_at;  // the height when a block was late, until the offer is made
    base::SteadyTime late_since{};         // when `late_at` was set
    std::uint64_t offers = 0;              // Each one doubles the pause, up to a limit.
    base::SteadyTime ignored_until{};      // Late blocks do not count during that pause.
  };

  base::Environment environment_;
  std::string channel_;
  SupplyConfig config_;
  election::LeaderElection& election_;
  base::SteadyTime next_offer_{};  // Neither rule makes an offer before this time.
  CutOff cut_off_;
  Slowness slow_;
};

}  // namespace grapevine::node
