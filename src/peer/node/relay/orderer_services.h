// What a node offers to other peers in the place of an orderer: the blocks of its ledgers, and the way to the real
// orderers.
#pragma once

#include <memory>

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

// Serves all open channels. The methods do not exist before the first one, and go soon after the last one:
// its peers are told first. One executor.
class OrdererServices {
 public:
  // `server`, `orderers` and `channels` are borrowed and must outlive it.
  OrdererServices(base::Environment environment, base::Server& server, delivery::Dialer& orderers,
                  services::OrderedChannels& channels, OrdererServicesConfig config = {});
  OrdererServices(const OrdererServices&) = delete;
  OrdererServices& operator=(const OrdererServices&) = delete;

  // Peers hear that the node stops, as long as this object and the server live.
  void Stop();

 private:
  void Opened();
  void Closed();

  base::Environment environment_;
  base::Server& server_;
  delivery::Dialer& orderers_;
  services::OrderedChannels& channels_;
  OrdererServicesConfig config_;
  bool stopped_ = false;
  base::Handle farewell_;                                  // while no channel is open any more
  std::unique_ptr<services::OrdererBlocks> blocks_;        // null: the methods do not exist
  std::unique_ptr<services::OrdererBroadcast> envelopes_;  // null in the same case, and after Stop
  base::Handle opened_ = channels_.opened.Add([this](const auto&, const auto&) { Opened(); });
  base::Handle closed_ = channels_.closed.Add([this](const auto&, const auto&) { Closed(); });
};

}  // namespace grapevine::node
