#include "services/gateway/own_requests.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "common/common.pb.h"
#include "ledger/varint.h"
#include "peer/endorser.pb.h"
#include "peer/proposal.pb.h"
#include "validation/transaction.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::services {

std::string MakeChainInfoProposal(const GatewayContext& context, const std::string& channel) {
  base::Random& random = context.environment.random;
  common::SignatureHeader creator;
  creator.set_creator(context.identity.identity.ToString());
  creator.set_nonce(fmt::format("{:016x}{:016x}", random.Next(), random.Next()));
  protos::ChaincodeHeaderExtension extension;
  extension.mutable_chaincode_id()->set_name("qscc");
  common::ChannelHeader channel_header;
  channel_header.set_type(common::ENDORSER_TRANSACTION);
  channel_header.set_channel_id(channel);
  channel_header.mutable_timestamp()->set_seconds(
      std::chrono::floor<std::chrono::seconds>(context.environment.executor.WallNow()).time_since_epoch().count());
  channel_header.set_tx_id(validation::ComputeTransactionId(creator.nonce(), creator.creator()));
  channel_header.set_extension(extension.SerializeAsString());
  common::Header header;
  header.set_channel_header(channel_header.SerializeAsString());
  header.set_signature_header(creator.SerializeAsString());

  protos::ChaincodeInvocationSpec invocation;
  *invocation.mutable_chaincode_spec()->mutable_chaincode_id() = extension.chaincode_id();
  invocation.mutable_chaincode_spec()->mutable_input()->add_args("GetChainInfo");
  invocation.mutable_chaincode_spec()->mutable_input()->add_args(channel);
  protos::ChaincodeProposalPayload payload;
  payload.set_input(invocation.SerializeAsString());
  protos::Proposal proposal;
  proposal.set_header(header.SerializeAsString());
  proposal.set_payload(payload.SerializeAsString());
  return proposal.SerializeAsString();
}

// The response's payload is a common.BlockchainInfo.
ChainInfo ReadChainInfo(base::ByteView response) {
  constexpr std::uint32_t kPayloadField = 3;
  constexpr std::uint32_t kHeightField = 1;
  constexpr std::uint32_t kSnapshotField = 4;
  ChainInfo info;
  for (wire::FieldReader reader(ledger::BytesField(response, kPayloadField)); reader.Next();) {
    if (reader.field().IsVarint(kHeightField)) info.height = reader.field().integer;
    if (reader.field().IsBytes(kSnapshotField)) info.is_from_snapshot = true;
  }
  return info;
}

// A signed proposal and a signed request for a commit status both have the signature in their second field.
void CallAsThisPeer(GatewayContext& context, const PeerAddress& address, PeerConnections::Request request,
                    base::Handle& pending, std::function<void(const PeerConnections::Answer&)> done) {
  const base::Bytes message = request.message;
  auto send = [&context, address, request = std::move(request), &pending,
               done = std::move(done)](const base::Result<base::Bytes>& signature) mutable {
    if (!signature) return done(std::unexpected(signature.error()));
    request.message = base::Bytes(wire::FieldWriter().Bytes(1, request.message).Bytes(2, *signature).Take());
    pending = context.peers.Call(address, std::move(request), std::move(done));
  };
  pending = context.identity.crypto.Sign(message, std::move(send));
}

}  // namespace grapevine::services
