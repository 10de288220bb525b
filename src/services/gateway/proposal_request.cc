#include "services/gateway/proposal_request.h"

#include <utility>

#include "endorsement/proposal.h"
#include "gateway/gateway.pb.h"
#include "services/nested_fields.h"

namespace grapevine::services {

using base::ErrorCode;
using base::Fail;

base::Result<ProposalRequest> ReadProposalRequest(base::ByteView request) {
  ::gateway::EndorseRequest parsed;
  if (!parsed.ParseFromArray(request.data(), static_cast<int>(request.size()))) {
    return Fail(ErrorCode::kInvalid, "the request is malformed");
  }
  if (!parsed.has_proposed_transaction()) return Fail(ErrorCode::kInvalid, "a proposed transaction is required");
  base::Bytes signed_proposal(parsed.proposed_transaction().SerializeAsString());
  auto proposal = endorsement::CheckForm(signed_proposal);
  if (!proposal) return std::unexpected(proposal.error());
  // The payload, and the map in it: all its entries.
  const auto transient_data = Follow(parsed.proposed_transaction().proposal_bytes(), {{2}, {2, true}});
  return ProposalRequest{
      .signed_proposal = std::move(signed_proposal),
      .channel = std::move(proposal->channel),
      .chaincode = std::move(proposal->chaincode),
      .organizations = {parsed.endorsing_organizations().begin(), parsed.endorsing_organizations().end()},
      .has_transient_data = !transient_data || !transient_data->empty()};
}

}  // namespace grapevine::services
