// /gateway.Gateway/CommitStatus: what became of a transaction, as soon as that is known. Internal to the library.
#pragma once

#include <optional>
#include <string>

#include "services/gateway/gateway_call.h"
#include "services/gateway/gateway_context.h"
#include "services/permission.h"

namespace grapevine::services {

class CommitStatus final : public GatewayTask {
 public:
  CommitStatus(GatewayContext& context, GatewayCall& call) : context_(context), call_(call) {}

  void Start() override;
  bool Concerns(const std::string& channel) const override { return channel == channel_name_; }

 private:
  void Wait();
  void AwaitPrivateData(const Commit& commit);
  void Answer(const Commit& commit);

  GatewayContext& context_;
  GatewayCall& call_;
  std::string channel_name_;
  std::string transaction_;
  GatewayChannel* channel_ = nullptr;
  std::optional<Permission> permission_;
  base::Handle waiting_;
};

}  // namespace grapevine::services
