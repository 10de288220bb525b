#include "node/relay/orderer_services.h"

#include <utility>

namespace grapevine::node {

OrdererServices::OrdererServices(base::Environment environment, base::Server& server, delivery::Dialer& orderers,
                                 services::OrderedChannels& channels, OrdererServicesConfig config)
    : environment_(std::move(environment)),
      server_(server),
      orderers_(orderers),
      channels_(channels),
      config_(std::move(config)) {}

void OrdererServices::Opened() {
  farewell_.Reset();
  if (blocks_ != nullptr || stopped_) return;
  blocks_ =
      std::make_unique<services::OrdererBlocks>(environment_, server_, channels_, config_.blocks, config_.check_reader);
  envelopes_ =
      std::make_unique<services::OrdererBroadcast>(environment_, server_, orderers_, channels_, config_.envelopes);
}

void OrdererServices::Closed() {
  if (!channels_.Names().empty() || stopped_) return;
  farewell_ = environment_.executor.After(config_.blocks.finish_timeout, [this] {
    blocks_.reset();
    envelopes_.reset();
  });
}

void OrdererServices::Stop() {
  stopped_ = true;
  envelopes_.reset();
  if (blocks_) blocks_->Stop();
}

}  // namespace grapevine::node
