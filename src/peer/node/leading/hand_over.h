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

// Its owner calls Look at each interval. One executor.
class HandOver {
 public:
  // `election` is borrowed and must outlive it.
  HandOver(base::Environment environment, std::string channel, SupplyConfig config, election::LeaderElection& election);

  // `deliver` is null while this peer does not lead.
  void Look(const Supply& supply, const delivery::DeliverClient* deliver);

 private:
  void Offered(std::string_view reason);

  base::Environment environment_;
  std::string channel_;
  SupplyConfig config_;
  election::LeaderElection& election_;
  std::optional<SupplyWatch> orderers_;  // while this peer leads
  base::SteadyTime next_offer_{};
  std::optional<std::uint64_t> cut_off_at_;  // the height at the last offer, if that was for lack of orderers
  std::optional<std::uint64_t> late_at_;     // the height when a block was late, until the offer is made
  base::SteadyTime late_since_{};
  std::uint64_t late_offers_ = 0;
  base::SteadyTime next_late_offer_{};
};

}  // namespace grapevine::node
