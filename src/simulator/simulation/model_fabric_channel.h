// Makes a simulated peer push, pull, elect and transfer state as Fabric's does (docs/protocol/mixed.md#the-model).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/incarnation.h"
#include "simulation/model_fabric_delivery.h"
#include "simulation/model_fabric_election.h"

namespace grapevine::simulation {

// Selects Fabric's push and pull, and switches off what ModelFabricChannel replaces.
// A strict model commits one block at a time, so that a burst overflows its buffer.
void ConfigureAsFabric(node::NodeConfig& config, bool is_strict);

// Runs Fabric's election and state transfer for one channel of such a node, on its executor. The node must outlive it.
class ModelFabricChannel {
 public:
  // `config` has the operator's settings. The peer joins the election after `election_delay`, or when it hears a
  // leader. Without `delivery`, it pulls blocks with Grapevine's client.
  ModelFabricChannel(base::Environment environment, node::Incarnation& node, std::string channel,
                     const node::ChannelSettings& config, base::Duration election_delay,
                     std::optional<ModelFabricDelivery::Setup> delivery);
  ModelFabricChannel(const ModelFabricChannel&) = delete;
  ModelFabricChannel& operator=(const ModelFabricChannel&) = delete;

  // Stops the delivery of blocks, or starts it anew.
  void SetLeader(bool leads);
  bool is_delivering() const { return delivery_.has_value(); }
  std::optional<std::uint64_t> skipped_block() const { return delivery_ ? delivery_->skipped_block() : std::nullopt; }

 private:
  void JoinElection();
  void AwaitCheck();
  void Request(std::uint64_t retries);
  void HandleResponse(const wire::Message& message);

  base::Environment environment_;
  node::Incarnation& node_;
  std::string channel_;
  election::ElectionConfig election_config_;
  statetransfer::StateTransferConfig state_config_;
  std::optional<ModelFabricDelivery::Setup> delivery_setup_;
  std::optional<ModelFabricDelivery> delivery_;
  std::optional<ModelFabricElection> election_;
  base::Handle election_delay_;
  base::Handle declarations_;
  std::uint64_t goal_ = 0;              // the greatest height that was claimed at the last check
  std::optional<std::uint64_t> nonce_;  // of the unanswered request
  base::Handle responses_;
  base::Handle last_offer_;
  base::Handle timer_;
};

}  // namespace grapevine::simulation
