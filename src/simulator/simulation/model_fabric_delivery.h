// How Fabric's peer pulls blocks from a Raft ordering service (docs/protocol/mixed.md#the-model).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "delivery/orderer_stream.h"
#include "node/incarnation.h"

namespace grapevine::simulation {

// Pulls from construction to destruction, on the node's executor. It stays with an orderer until the stream ends,
// whatever other peers have. The node must outlive it.
class ModelFabricDelivery final : private delivery::OrdererStreamUser {
 public:
  struct Setup {
    delivery::OrdererStreamContext context;
    std::vector<delivery::OrdererAddress> orderers;
    delivery::DeliverClientConfig config;
    // Fabric 3 accepts only the successor of the last block from an orderer, but asks from its ledger's height.
    bool counts_blocks = true;
  };

  ModelFabricDelivery(node::Incarnation& node, Setup setup);

  // Returns the block that it expects and never asks for again, because the ledger has got it from another peer.
  std::optional<std::uint64_t> skipped_block() const { return skipped_; }

 private:
  void Connect();
  void OnOpened() override {}
  using OrdererStreamUser::OnBlock;
  void OnBlock(std::uint64_t number, msp::Block block) override;
  void OnStreamFailed(delivery::DeliverFailure failure) override;

  node::Incarnation& node_;
  const Setup setup_;
  std::optional<std::uint64_t> expected_;
  std::optional<std::uint64_t> skipped_;
  std::uint64_t failures_ = 0;
  std::optional<delivery::OrdererStream> stream_;
  base::Handle next_step_;  // a block's verification, or the pause after a failure
};

}  // namespace grapevine::simulation
