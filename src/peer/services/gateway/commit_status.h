// /gateway.Gateway/CommitStatus: what became of a transaction, as soon as that is known. Internal to the library.
#pragma once

#include <optional>
#include <string>

#include "services/gateway/gateway_call.h"
#include "services/gateway/gateway_context.h"
#include "services/permission.h"

namespace grapevine::services {

// A peer that reaches no orderer may get no blocks either. So while a sibling submits the transactions, that sibling is
// asked too. After its answer the gateway lets no peer that lacks the block answer a proposal.
class CommitStatus final : public GatewayTask {
 public:
  CommitStatus(GatewayContext& context, GatewayCall& call) : context_(context), call_(call) {}

  void Start() override;
  bool Concerns(const std::string& channel) const override { return channel == channel_name_; }

 private:
  void Wait();
  void AskSibling(const PeerAddress& sibling);
  void AskSiblingLater();
  void TakeSiblingsAnswer(const PeerAddress& sibling, const PeerConnections::Answer& answer);
  void Answer(const Commit& commit);

  GatewayContext& context_;
  GatewayCall& call_;
  std::string channel_name_;
  std::string transaction_;
  GatewayChannel* channel_ = nullptr;
  std::optional<Permission> permission_;
  base::Handle waiting_;
  base::Handle forwarding_;
  base::Endpoint committed_at_;  // the sibling that has reported the commit, if one has
};

}  // namespace grapevine::services
