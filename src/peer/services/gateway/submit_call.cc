#include "services/gateway/submit_call.h"

#include <fmt/format.h>

#include <utility>

#include "services/broadcast/ordered_envelope.h"
#include "services/broadcast/repeated_id.h"

namespace grapevine::services {

namespace {

constexpr char kSubmitAcl[] = "gateway/Submit";

}  // namespace

// RelayedCall refuses wrong requests and unknown channels.
void SubmitCall::Start() {
  auto request = ReadSubmitRequest(call_.request());
  GatewayChannel* const channel = request ? context_.channels.Find(request->channel) : nullptr;
  if (channel == nullptr) return Relay();
  request_ = std::move(*request);
  auto envelope = ReadOrderedEnvelope(request_.envelope);
  if (!envelope && envelope.error().code == base::ErrorCode::kExhausted) {
    return call_.Fail(base::StatusCode::kResourceExhausted, envelope.error().message);
  }
  if (!envelope) return Deny(fmt::format("{} needs a signer, but {}", kSubmitAcl, envelope.error().message));
  // Orderers go by the envelope's channel, whose own ACL would not have been checked.
  if (envelope->channel != request_.channel) {
    return Deny(fmt::format("{} of channel '{}' admits no envelope of another channel", kSubmitAcl, request_.channel));
  }
  permission_.emplace(context_.environment, context_.checks, context_.proofs,
                      msp::ProofTurns::ClientAt(call_.stream().peer()), channel->clients, channel->view, kSubmitAcl,
                      std::move(envelope->request), Permission::Expiry::kLeftToOrderer);
  permission_->Ask([this, channel](const base::Result<void>& granted) {
    granted ? LookUpId(channel->view) : Deny(granted.error().message);
  });
}

void SubmitCall::Deny(const std::string& reason) {
  call_.Fail(base::StatusCode::kPermissionDenied, "access denied: " + reason);
}

void SubmitCall::LookUpId(committer::ChannelView& channel) {
  std::string id = RepeatableIdOf(request_.envelope, request_.channel);
  if (id.empty()) return Relay();
  lookup_limit_ = context_.environment.executor.After(kMaxIdLookup, [this] { Relay(); });
  lookup_ = channel.ReadState(
      [id = std::move(id)](const committer::StateView& state) { return state.HasTransaction(id).value_or(false); },
      [this](bool is_committed) { is_committed ? call_.Finish({}) : Relay(); });
}

void SubmitCall::Relay() {
  lookup_limit_.Reset();
  lookup_.Reset();
  relayed_.Start();
}

}  // namespace grapevine::services
