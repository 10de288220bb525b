// /gateway.Gateway/Submit: checks the ACL, answers for a committed transaction, and relays every other one. Internal to
// the library.
#pragma once

#include <optional>
#include <string>

#include "services/gateway/relayed_call.h"
#include "services/permission.h"

namespace grapevine::services {

// An envelope whose signer does not satisfy the ACL gateway/Submit reaches neither an orderer nor another peer, and its
// sender does not learn whether the id exists.
class SubmitCall final : public GatewayTask {
 public:
  SubmitCall(GatewayContext& context, GatewayCall& call)
      : context_(context), call_(call), relayed_(context, call, kRelayedSubmit) {}

  void Start() override;
  bool Concerns(const std::string& channel) const override { return channel == request_.channel; }

 private:
  void Deny(const std::string& reason);
  void LookUpId(committer::ChannelView& channel);
  void Relay();

  GatewayContext& context_;
  GatewayCall& call_;
  SubmitRequest request_;
  RelayedCall relayed_;
  std::optional<Permission> permission_;
  base::Handle lookup_limit_;
  base::Handle lookup_;
};

}  // namespace grapevine::services
