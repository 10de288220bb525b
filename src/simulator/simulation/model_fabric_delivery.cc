#include "simulation/model_fabric_delivery.h"

#include <fmt/format.h>

#include <utility>

#include "delivery/backoff.h"
#include "node/channels/channel_table.h"

namespace grapevine::simulation {

ModelFabricDelivery::ModelFabricDelivery(node::Incarnation& node, Setup setup) : node_(node), setup_(std::move(setup)) {
  Connect();
}

void ModelFabricDelivery::Connect() {
  const node::Channel* const peer = node_.channels().Find(setup_.context.channel);
  if (peer == nullptr || setup_.orderers.empty()) return;
  const std::uint64_t height = peer->ledger().height();
  if (!expected_ || !setup_.counts_blocks) expected_ = height;
  if (height > *expected_) skipped_ = expected_;
  stream_.emplace(setup_.context, setup_.orderers[setup_.context.environment.random.Below(setup_.orderers.size())],
                  delivery::OrdererStreamOptions{.start = height}, static_cast<OrdererStreamUser&>(*this));
  stream_->Read();
}

void ModelFabricDelivery::OnBlock(std::uint64_t number, msp::Block block) {
  node::Channel* const peer = node_.channels().Find(setup_.context.channel);
  if (peer == nullptr) return;
  if (number != expected_) {
    return OnStreamFailed({.message = fmt::format("it sends block {}, not {}", number, expected_.value_or(0))});
  }
  expected_ = number + 1;
  failures_ = 0;
  // The node would push a block from an orderer by its own rules.
  next_step_ = peer->blocks().Offer(number, block, ledger::BlockOrigin::kStateTransfer,
                                    [this, number, block](const base::Result<void>& verdict) {
                                      if (!verdict) {
                                        expected_ = number;
                                        return OnStreamFailed({.message = verdict.error().message});
                                      }
                                      // A push fails only after the channel was left.
                                      if (setup_.config.block_gossip_enabled)
                                        (void)node_.gossip().GossipBlock(setup_.context.channel, number, block);
                                      stream_->Read();
                                    });
}

void ModelFabricDelivery::OnStreamFailed(delivery::DeliverFailure failure) {
  const base::Environment& environment = setup_.context.environment;
  environment.log.Warn("channel {}: the model of Fabric leaves its orderer: {}", setup_.context.channel,
                       failure.message);
  stream_.reset();
  next_step_ = environment.executor.After(
      delivery::GrowingPause(++failures_, setup_.config.reconnect_backoff_threshold), [this] { Connect(); });
}

}  // namespace grapevine::simulation
