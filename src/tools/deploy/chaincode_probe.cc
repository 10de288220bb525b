#include "deploy/chaincode_probe.h"

#include "base/error_texts.h"
#include "base/grpc_methods.h"

namespace grapevine::tools {

// Peers give their own failures the same status as a chaincode's errors, so Fabric's messages are matched.
ProbeOutcome InterpretProbeError(const std::string& message) {
  using enum ProbeOutcome::Kind;
  if (message.starts_with(texts::kUndefinedChaincode)) return {kNotReady, message};
  if (!message.starts_with(texts::kSimulationFailed) || message.contains(texts::kChaincodeFailed)) return {};
  return {message.contains(texts::kNotInitialized) ? kAwaitsInit : kFails, message};
}

ProbeOutcome ProbeChaincode(PeerClient& peer, const std::string& channel, const std::string& name,
                            base::Duration limit) {
  using enum ProbeOutcome::Kind;
  protos::SignedProposal proposal;
  const auto id = peer.user().MakeProposal({.channel = channel, .chaincode = name, .arguments = {kProbedFunction}},
                                           peer.connection().certificate_hash(), proposal);
  if (!id) return {kUnknown, id.error().message};
  const auto result = peer.connection().Call(methods::kProcessProposal, proposal.SerializeAsString(), limit);
  if (!result) return {kUnknown, result.error().message};
  if (!result->status.ok())
    return {result->status.code == base::StatusCode::kUnavailable ? kNotReady : kUnknown, result->status.message};
  protos::ProposalResponse answer;
  if (!answer.ParseFromString(result->response.ToString())) return {kUnknown, "the answer cannot be read"};
  return answer.has_endorsement() ? ProbeOutcome() : InterpretProbeError(answer.response().message());
}

}  // namespace grapevine::tools
