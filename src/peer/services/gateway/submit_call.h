// /gateway.Gateway/Submit: answers for a committed transaction, and relays every other one. Internal to the library.
#pragma once

#include <string>

#include "services/gateway/relayed_call.h"

namespace grapevine::services {

// Only a signer that satisfies /Channel/Writers gets its answer here. Another one gets the orderers' refusal, which
// does not say whether the id exists.
class SubmitCall final : public GatewayTask {
 public:
  SubmitCall(GatewayContext& context, GatewayCall& call)
      : context_(context), call_(call), relayed_(context, call, kRelayedSubmit) {}

  void Start() override;
  bool Concerns(const std::string& channel) const override { return channel == request_.channel; }

 private:
  void CheckWriter(const msp::ChannelConfigPtr& config);
  void Relay();

  GatewayContext& context_;
  GatewayCall& call_;
  SubmitRequest request_;
  RelayedCall relayed_;
  base::Handle lookup_limit_;
  base::Handle step_;
};

}  // namespace grapevine::services
