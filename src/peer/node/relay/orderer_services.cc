#include "node/relay/orderer_services.h"

#include <utility>

namespace grapevine::node {

OrdererServices::OrdererServices(base::Environment environment, base::Server& server, delivery::Dialer& orderers,
                                 OrdererServicesConfig config)
    : environment_(std::move(environment)), server_(server), orderers_(orderers), config_(std::move(config)) {}

base::Handle OrdererServices::Offer(const std::string& channel, services::OrderedChannel& ledger) {
  if (stopped_) return {};
  ++channels_;
  farewell_.Reset();
  if (blocks_ == nullptr) {
    blocks_ = std::make_unique<services::OrdererBlocks>(environment_, server_, config_.blocks, config_.check_reader);
    envelopes_ = std::make_unique<services::OrdererBroadcast>(environment_, server_, orderers_, config_.envelopes);
  }
  blocks_->AddChannel(channel, ledger);
  envelopes_->AddChannel(channel, ledger);
  return base::Handle([this, channel] { Remove(channel); });
}

void OrdererServices::Remove(const std::string& channel) {
  --channels_;
  blocks_->RemoveChannel(channel);
  if (envelopes_) envelopes_->RemoveChannel(channel);
  if (channels_ > 0 || stopped_) return;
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
