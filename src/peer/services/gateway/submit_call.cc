#include "services/gateway/submit_call.h"

#include <utility>

#include "endorsement/access.h"
#include "services/broadcast/repeated_id.h"
#include "services/nested_fields.h"
#include "wire/in_place.h"

namespace grapevine::services {

// RelayedCall refuses wrong requests.
void SubmitCall::Start() {
  request_ = ReadSubmitRequest(call_.request()).value_or(SubmitRequest());
  GatewayChannel* const channel = context_.channels.Find(request_.channel);
  std::string id = RepeatableIdOf(request_.envelope, request_.channel);
  if (channel == nullptr || id.empty()) return Relay();
  lookup_limit_ = context_.environment.executor.After(kMaxIdLookup, [this] { Relay(); });
  step_ = channel->view.ReadState(
      [id = std::move(id)](const committer::StateView& state) { return state.HasTransaction(id).value_or(false); },
      [this, channel](bool is_committed) { is_committed ? CheckWriter(channel->view.config()) : Relay(); });
}

void SubmitCall::CheckWriter(const msp::ChannelConfigPtr& config) {
  lookup_limit_.Reset();
  const base::Bytes& envelope = request_.envelope;
  const auto parts = wire::ReadFlat(envelope);
  // The fields lead through Payload, Header and SignatureHeader.
  const msp::SignedData request{.data = envelope.Slice(parts->bytes[1]),
                                .identity = base::Bytes(Follow(parts->bytes[1], {{1, true}, {2}, {1}}).value_or("")),
                                .signature = envelope.Slice(parts->bytes[2])};
  step_ = context_.proofs.Run(request.identity, msp::ProofTurns::ClientAt(call_.stream().peer()), [=, this] {
    return context_.environment.workers.Run(
        base::WorkKind::kVerify,
        [=] { return endorsement::CheckPolicy(*config, "/Channel/Writers", request).has_value(); },
        [this](bool is_writer) { is_writer ? call_.Finish({}) : Relay(); });
  });
}

void SubmitCall::Relay() {
  lookup_limit_.Reset();
  step_.Reset();
  relayed_.Start();
}

}  // namespace grapevine::services
