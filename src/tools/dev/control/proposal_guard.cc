#include "dev/control/proposal_guard.h"

#include <fmt/format.h>
#include <unistd.h>

#include <string_view>

#include "base/forwarding_stream.h"
#include "base/grpc_methods.h"
#include "endorsement/proposal.h"
#include "rpc/socket_owner.h"
#include "services/gateway/proposal_request.h"
#include "services/gateway/relayed_call.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::tools {

namespace {

constexpr std::string_view kInstallFunction = "InstallChaincode";

}  // namespace

// A gateway passes proposals on to other peers from the owner's process, so its requests are checked when they arrive.
class ProposalGuard::GatewayStream final : public base::ForwardingStream, private base::StreamHandler {
 public:
  GatewayStream(const ProposalGuard& guard, std::unique_ptr<base::Stream> stream)
      : ForwardingStream(std::move(stream)), guard_(guard) {}

  void SetHandler(base::StreamHandler& handler) override {
    handler_ = &handler;
    ForwardingStream::SetHandler(*this);
  }
  void Finish(base::Status status) override {
    if (!std::exchange(is_finished_, true)) ForwardingStream::Finish(std::move(status));
  }

 private:
  void OnMessage(base::Bytes message) override {
    if (auto request = services::ReadProposalRequest(message)) proposal_ = std::move(request->signed_proposal);
    if (base::Status status = guard_.Check(proposal_, peer()); !status.ok()) return Finish(std::move(status));
    handler_->OnMessage(std::move(message));
  }
  void OnSent(std::size_t count) override { handler_->OnSent(count); }
  // The gateway begins its work at this event. Its other endorsers must then not wait for newer code than the first.
  void OnHalfClose() override {
    if (is_finished_ || proposal_.empty()) return handler_->OnHalfClose();
    guard_.gate_.Admit(proposal_, lifetime_.Guard([this](base::Status status) {
      if (!status.ok()) return Finish(std::move(status));
      admitted_ = guard_.gate_.Exempt(proposal_);
      handler_->OnHalfClose();
    }));
  }
  void OnEnd(const base::Status& status) override { handler_->OnEnd(status); }

  const ProposalGuard& guard_;
  base::StreamHandler* handler_ = nullptr;
  bool is_finished_ = false;
  base::Bytes proposal_;
  base::Handle admitted_;
  base::Lifetime lifetime_;
};

base::Handle ProposalGuard::ServeStream(std::string method,
                                        std::function<void(std::unique_ptr<base::Stream>)> handler) {
  if (method != methods::kEvaluate && method != methods::kEndorse) {
    return server_->ServeStream(std::move(method), std::move(handler));
  }
  return server_->ServeStream(std::move(method),
                              [this, handler = std::move(handler)](std::unique_ptr<base::Stream> stream) {
                                handler(std::make_unique<GatewayStream>(*this, std::move(stream)));
                              });
}

base::Handle ProposalGuard::ServeUnary(std::string method,
                                       std::function<void(std::unique_ptr<base::UnaryCall>)> handler) {
  if (method != methods::kProcessProposal) return server_->ServeUnary(std::move(method), std::move(handler));
  // A restore may end the service while a call waits.
  const auto service = std::make_shared<decltype(handler)>(std::move(handler));
  return server_->ServeUnary(std::move(method), [this, service](std::unique_ptr<base::UnaryCall> call) {
    const base::Bytes proposal = call->request();
    const base::Status checked = Check(proposal, call->peer());
    auto decided = [weak = std::weak_ptr(service), call = std::move(call)](base::Status status) mutable {
      if (!status.ok()) return call->Respond({.status = std::move(status), .response = {}});
      if (const auto serve = weak.lock(); serve && !call->is_cancelled()) (*serve)(std::move(call));
    };
    checked.ok() ? gate_.Admit(proposal, std::move(decided)) : decided(checked);
  });
}

// A proposal that cannot be parsed counts as an installation. The endorser verifies the creator's signature.
base::Status ProposalGuard::Check(const base::Bytes& signed_proposal, const base::PeerInfo& client) const {
  if (!signed_proposal.view().contains(kInstallFunction)) return {};  // This spares nearly all a second parsing.
  if (const auto proposal = endorsement::ParseProposal(signed_proposal)) {
    const bool installs = proposal->chaincode == validation::kLifecycleNamespace && proposal->input.args_size() > 0 &&
                          proposal->input.args(0) == kInstallFunction;
    if (!installs || proposal->request.identity == administrator_) return {};
  }
  const std::optional<uid_t> user = rpc::FindSocketOwner(client.address, address());
  if (user == geteuid()) return {};
  std::string message = fmt::format(
      "refused to install a chaincode for {}, because it would run as the owner of the development "
      "network: install it as that user, or with the key of the organisation's Admin",
      user ? fmt::format("user {} of this machine", *user) : "an unknown user");
  refused_(message);
  return {.code = base::StatusCode::kPermissionDenied, .message = std::move(message), .details = {}};
}

}  // namespace grapevine::tools
