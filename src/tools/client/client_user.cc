#include "client/client_user.h"

#include <chrono>
#include <random>

#include "peer/proposal.pb.h"
#include "testnet/transactions.h"

namespace grapevine::tools {

using base::Result;

Result<std::string> ClientUser::Sign(const std::string& message) const { return key_.Sign(message, hash_); }

common::SignatureHeader ClientUser::MakeSignatureHeader() const {
  constexpr std::size_t kNonceBytes = 24;
  common::SignatureHeader header;
  header.set_creator(identity());
  std::random_device device;
  while (header.nonce().size() < kNonceBytes) header.mutable_nonce()->push_back(static_cast<char>(device()));
  return header;
}

Result<std::string> ClientUser::MakeProposal(const ChaincodeRequest& request, const std::string& certificate_hash,
                                             protos::SignedProposal& signed_proposal) const {
  const common::SignatureHeader creator = MakeSignatureHeader();
  protos::ChaincodeHeaderExtension extension;
  extension.mutable_chaincode_id()->set_name(request.chaincode);
  common::ChannelHeader channel =
      testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, request.channel, std::chrono::system_clock::now());
  if (request.time) {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(*request.time);
    channel.mutable_timestamp()->set_seconds(seconds.time_since_epoch().count());
    channel.mutable_timestamp()->set_nanos(static_cast<std::int32_t>(base::Duration(*request.time - seconds).count()));
  }
  channel.set_tx_id(testnet::MakeTransactionId(creator.nonce(), creator.creator()));
  channel.set_extension(extension.SerializeAsString());
  channel.set_tls_cert_hash(certificate_hash);
  common::Header header;
  header.set_channel_header(channel.SerializeAsString());
  header.set_signature_header(creator.SerializeAsString());

  protos::ChaincodeInvocationSpec invocation;
  invocation.mutable_chaincode_spec()->set_type(request.type);
  *invocation.mutable_chaincode_spec()->mutable_chaincode_id() = extension.chaincode_id();
  protos::ChaincodeInput& input = *invocation.mutable_chaincode_spec()->mutable_input();
  input.mutable_args()->Add(request.arguments.begin(), request.arguments.end());
  input.set_is_init(request.is_init);
  protos::ChaincodeProposalPayload payload;
  payload.set_input(invocation.SerializeAsString());
  payload.mutable_transientmap()->insert(request.transient.begin(), request.transient.end());

  protos::Proposal proposal;
  proposal.set_header(header.SerializeAsString());
  proposal.set_payload(payload.SerializeAsString());
  signed_proposal.set_proposal_bytes(proposal.SerializeAsString());
  GRAPEVINE_ASSIGN(auto&& signature, Sign(signed_proposal.proposal_bytes()));
  signed_proposal.set_signature(std::move(signature));
  return channel.tx_id();
}

Result<std::string> ClientUser::SignEnvelope(common::Envelope envelope) const {
  GRAPEVINE_ASSIGN(auto&& signature, Sign(envelope.payload()));
  envelope.set_signature(std::move(signature));
  return envelope.SerializeAsString();
}

Result<std::string> ClientUser::MakeEnvelope(common::HeaderType type, const std::string& channel, std::string data,
                                             const std::string& certificate_hash) const {
  common::ChannelHeader header = testnet::MakeChannelHeader(type, channel, std::chrono::system_clock::now());
  header.set_tls_cert_hash(certificate_hash);
  common::Payload payload;
  payload.mutable_header()->set_channel_header(header.SerializeAsString());
  payload.mutable_header()->set_signature_header(MakeSignatureHeader().SerializeAsString());
  payload.set_data(std::move(data));
  common::Envelope envelope;
  envelope.set_payload(payload.SerializeAsString());
  return SignEnvelope(std::move(envelope));
}

}  // namespace grapevine::tools
