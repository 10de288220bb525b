#include "dev/calls/peer_tap.h"

#include <fmt/format.h>

#include "base/grpc_methods.h"
#include "client/printable.h"
#include "dev/calls/remedies.h"
#include "runtime/real_peer.h"
#include "services/gateway/proposal_request.h"
#include "services/gateway/relayed_call.h"
#include "services/nested_fields.h"

namespace grapevine::tools {

void PeerTap::Attach(runtime::RealPeerHooks& hooks) {
  hooks.chaincode_config = [this](chaincode::ChaincodeSettings& config) { config.stream.monitor = this; };
  hooks.services_config = [this](node::ServiceSettings& services) {
    services.endorsing.observer = this;
    services.gateway.observer = this;
    services.discovery.logs_missing_endorsers = true;
  };
}

bool PeerTap::ShouldReplace(const std::string& package_id, const std::string& transaction_id) {
  if (!replaces_stuck_) return false;
  calls_.Report(transaction_id,
                {check::FindingKind::kStuck, "did not end",
                 fmt::format("chaincode {} is stuck in this transaction, so its process at {} is replaced",
                             Printable(package_id.substr(0, package_id.rfind(':'))), peer_)});
  return true;
}

endorsement::ExecutionObserver::Ended PeerTap::Begin(const base::Bytes& signed_proposal) {
  if (base::ByteView(signed_proposal).contains(kUnloggedCallKey)) return [](const auto&) {};
  return calls_.BeginAtPeer(peer_, signed_proposal);
}

// An application sees neither the terminal nor the remedies that `grapevine chaincode` adds.
void PeerTap::AmendRefusal(std::string& message) const {
  if (lacks_private_values_ && IsAboutMissingValue(message)) message += " (this fork was made without --private)";
}

services::GatewayObserver::Ended PeerTap::Begin(std::string_view method, const base::Bytes& request) {
  if (method == methods::kSubmit) {
    return calls_.BeginSubmit(services::Follow(request, {{1}}).value_or(""));  // the first field is the id
  }
  const bool is_query = method == methods::kEvaluate;
  if (!is_query && method != methods::kEndorse) return nullptr;
  const auto read = services::ReadProposalRequest(request);
  if (!read) return nullptr;
  return calls_.BeginAtGateway(is_query ? CallKind::kQuery : CallKind::kSubmit, read->signed_proposal);
}

}  // namespace grapevine::tools
