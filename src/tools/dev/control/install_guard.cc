#include "dev/control/install_guard.h"

#include <fmt/format.h>
#include <unistd.h>

#include <string_view>

#include "base/forwarding_stream.h"
#include "dev/control/socket_owner.h"
#include "endorsement/proposal.h"
#include "services/gateway/proposal_request.h"
#include "services/gateway/relayed_call.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::app {

namespace {

constexpr std::string_view kInstallFunction = "InstallChaincode";

// This spares nearly all requests a second parsing.
bool MayInstall(const base::Bytes& request) { return request.view().contains(kInstallFunction); }

}  // namespace

// A gateway passes proposals on to other peers from the owner's process, so its requests are checked when they arrive.
class InstallGuard::GatewayStream final : public base::ForwardingStream, private base::StreamHandler {
 public:
  GatewayStream(const InstallGuard& guard, std::unique_ptr<base::Stream> stream)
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
    if (MayInstall(message)) {
      const auto request = services::ReadProposalRequest(message);
      base::Status status = request ? guard_.Check(request->signed_proposal, peer()) : base::Status();
      if (!status.ok()) return Finish(std::move(status));
    }
    handler_->OnMessage(std::move(message));
  }
  void OnSent(std::size_t count) override { handler_->OnSent(count); }
  void OnHalfClose() override { handler_->OnHalfClose(); }
  void OnEnd(const base::Status& status) override { handler_->OnEnd(status); }

  const InstallGuard& guard_;
  base::StreamHandler* handler_ = nullptr;
  bool is_finished_ = false;
};

base::Handle InstallGuard::ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler) {
  if (method != services::kRelayedEvaluate.path && method != services::kRelayedEndorse.path) {
    return server_->ServeStream(std::move(method), std::move(handler));
  }
  return server_->ServeStream(std::move(method),
                              [this, handler = std::move(handler)](std::unique_ptr<base::Stream> stream) {
                                handler(std::make_unique<GatewayStream>(*this, std::move(stream)));
                              });
}

base::Handle InstallGuard::ServeUnary(std::string method,
                                      std::function<void(std::unique_ptr<base::UnaryCall>)> handler) {
  if (method != "/protos.Endorser/ProcessProposal") return server_->ServeUnary(std::move(method), std::move(handler));
  return server_->ServeUnary(
      std::move(method), [this, handler = std::move(handler)](std::unique_ptr<base::UnaryCall> call) {
        base::Status status = MayInstall(call->request()) ? Check(call->request(), call->peer()) : base::Status();
        if (!status.ok()) return call->Respond({.status = std::move(status), .response = {}});
        handler(std::move(call));
      });
}

// A proposal that cannot be parsed counts as an installation. The endorser verifies the creator's signature.
base::Status InstallGuard::Check(const base::Bytes& signed_proposal, const base::PeerInfo& client) const {
  if (const auto proposal = endorsement::ParseProposal(signed_proposal)) {
    const bool installs = proposal->chaincode == validation::kLifecycleNamespace && proposal->input.args_size() > 0 &&
                          proposal->input.args(0) == kInstallFunction;
    if (!installs || proposal->request.identity == administrator_) return {};
  }
  const std::optional<uid_t> user = FindSocketOwner(client.address, address());
  if (user == geteuid()) return {};
  std::string message = fmt::format(
      "refused to install a chaincode for {}, because it would run as the owner of the development "
      "network: install it as that user, or with the key of the organisation's Admin",
      user ? fmt::format("user {} of this machine", *user) : "an unknown user");
  refused_(message);
  return {.code = base::StatusCode::kPermissionDenied, .message = std::move(message), .details = {}};
}

}  // namespace grapevine::app
