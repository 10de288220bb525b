// Messages of clients and chaincodes: what does not decode has a reason.
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "endorsement/proposal.h"
#include "peer/chaincode_shim.pb.h"
#include "peer/endorser.pb.h"
#include "services/gateway/proposal_request.h"
#include "wire/decode.h"
#include "wire/in_place.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace grapevine;
  const base::ByteView bytes(reinterpret_cast<const char*>(data), size);
  (void)endorsement::TargetOf(bytes);
  (void)endorsement::ParseProposal(base::Bytes::Copy(bytes));
  const auto proposal = wire::Decode<protos::SignedProposal>(bytes);
  if (!proposal && proposal.error().message.empty()) std::abort();
  const auto message = wire::Decode<protos::ChaincodeMessage>(bytes);
  if (!message && message.error().message.empty()) std::abort();
  const auto flat = wire::ReadFlat(bytes, {4, 7});
  if (flat && message && (flat->bytes[3] != message->payload() || flat->bytes[4] != message->txid())) std::abort();
  base::Bytes copy = base::Bytes::Copy(bytes);
  const auto in_place = wire::ReadInPlace<protos::ProposalResponse>(copy);
  const auto answer = wire::Decode<protos::ProposalResponse>(bytes);
  if (in_place.has_value() != answer.has_value()) std::abort();
  if (answer && wire::ReadChecked(in_place->bytes[4]).bytes[3] != answer->response().payload()) std::abort();
  (void)services::ReadProposalRequest(base::Bytes::Copy(bytes));
  (void)services::ReadSubmitRequest(base::Bytes::Copy(bytes));
  return 0;
}
