// What a node offers to other peers in the place of an orderer: the blocks of its ledgers, and the way to the real
// orderers.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "services/relay/orderer_blocks.h"
#include "services/relay/orderer_broadcast.h"

namespace grapevine::node {

struct OrdererServicesConfig {
  delivery::DeliverServiceConfig blocks{};
  services::OrdererBroadcastConfig envelopes{};
  services::CheckReader check_reader = endorsement::CheckPolicy;
};

// Serves all channels that are offered. The methods do not exist before the first one, and go soon after the last one:
// its peers are told first. One executor.
class OrdererServices {
 public:
  // `server` and `orderers` are borrowed and must outlive it.
  OrdererServices(base::Environment environment, base::Server& server, delivery::Dialer& orderers,
                  OrdererServicesConfig config = {});
  OrdererServices(const OrdererServices&) = delete;
  OrdererServices& operator=(const OrdererServices&) = delete;

  // Serves a channel until the handle is destroyed, which must happen before the end of `ledger` and of this object.
  base::Handle Offer(const std::string& channel, services::OrderedChannel& ledger);
  // Peers hear that the node stops, as long as this object and the server live.
  void Stop();

 private:
  void Remove(const std::string& channel);

  base::Environment environment_;
  base::Server& server_;
  delivery::Dialer& orderers_;
  OrdererServicesConfig config_;
  bool stopped_ = false;
  std::size_t channels_ = 0;
  base::Handle farewell_;                                  // while nothing is offered any more
  std::unique_ptr<services::OrdererBlocks> blocks_;        // null: the methods do not exist
  std::unique_ptr<services::OrdererBroadcast> envelopes_;  // null in the same case, and after Stop
};

}  // namespace grapevine::node
