// /gateway.Gateway/ChaincodeEvents: the events of a chaincode, block after block. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "services/gateway/gateway_call.h"
#include "services/gateway/gateway_context.h"
#include "services/permission.h"

namespace gateway {
class ChaincodeEventsRequest;
}

namespace grapevine::services {

// Reads one run of blocks at a time, and none while its client is behind.
class ChaincodeEvents final : public GatewayTask {
 public:
  ChaincodeEvents(GatewayContext& context, GatewayCall& call) : context_(context), call_(call) {}

  void Start() override;
  void OnTaken(std::size_t messages) override;
  bool Concerns(const std::string& channel) const override { return channel == channel_name_; }

 private:
  // False if the position cannot be a start.
  bool ChooseStart(const ::gateway::ChaincodeEventsRequest& request);
  void AskPermission(void (ChaincodeEvents::*next)());
  void Begin();
  void Continue();
  void SendRun(const OutcomeReader::Run& run);
  void Send(const BlockOutcome& outcome);

  GatewayContext& context_;
  GatewayCall& call_;
  std::string channel_name_;
  GatewayChannel* channel_ = nullptr;
  std::string chaincode_;
  std::string after_transaction_;  // empty: from the start of a block on
  std::optional<Permission> permission_;
  std::uint64_t next_block_ = 0;
  std::size_t next_position_ = 0;  // in that block
  bool busy_ = false;              // waits for a verdict or a block
  base::Handle read_;
  base::Handle growth_;             // while the next block is not validated
  std::deque<std::size_t> unsent_;  // sizes of messages
  std::size_t unsent_bytes_ = 0;
};

}  // namespace grapevine::services
