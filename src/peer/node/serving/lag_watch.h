// Tells the operator that a channel is behind others and does not advance (docs/operate/monitoring.md#behind).
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "delivery/rate_meter.h"
#include "node/channel.h"

namespace grapevine::node {

// Its owner calls Look at each interval. One executor.
class LagWatch {
 public:
  // `gossip` is borrowed and must outlive it.
  LagWatch(base::Environment environment, std::string channel, SupplyConfig config, channel::GossipService& gossip);
  ~LagWatch();
  LagWatch(const LagWatch&) = delete;
  LagWatch& operator=(const LagWatch&) = delete;

  // `known` is the height of other peers. `deliver` is null while this peer does not pull blocks.
  void Look(std::uint64_t height, std::uint64_t known, const delivery::DeliverClient* deliver);
  const SupplyStatus& status() const { return status_; }

 private:
  // Makes the fastest of the peers that are ahead the source, if it is faster than the orderer.
  void MeasurePeers();
  std::string DescribeTrouble(const delivery::DeliverState& delivery) const;

  base::Environment environment_;
  std::string channel_;
  SupplyConfig config_;
  channel::GossipService& gossip_;
  base::Gauge& behind_;
  base::Gauge& rate_;
  base::Gauge& stalled_;
  std::uint64_t height_ = 0;
  std::uint64_t orderers_height_ = 0;
  base::SteadyTime advanced_;  // when the height last grew, or was that of others
  bool is_logged_ = false;
  std::map<wire::PkiId, delivery::RateMeter> peers_;  // only those that are ahead
  SupplyStatus status_;
};

}  // namespace grapevine::node
