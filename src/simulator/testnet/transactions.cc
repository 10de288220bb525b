#include "testnet/transactions.h"

#include <fmt/format.h>

#include <chrono>

#include "common/common.pb.h"
#include "crypto/hash.h"
#include "peer/proposal.pb.h"
#include "peer/transaction.pb.h"
#include "testnet/encoding.h"

namespace grapevine::testnet {
namespace {

constexpr std::size_t kNonceBytes = 24;
constexpr int kOk = 200;
constexpr int kGoChaincode = 1;

// Returns the serialised protos.Transaction. All texts are serialised messages: the proposal's common.SignatureHeader,
// its protos.ChaincodeProposalPayload without transient data, and the protos.ProposalResponsePayload that is endorsed.
std::string AssembleTransaction(const std::string& signature_header, const std::string& proposal_payload,
                                const std::string& response_payload,
                                const std::vector<protos::Endorsement>& endorsements) {
  protos::ChaincodeActionPayload action;
  action.set_chaincode_proposal_payload(proposal_payload);
  action.mutable_action()->set_proposal_response_payload(response_payload);
  action.mutable_action()->mutable_endorsements()->Add(endorsements.begin(), endorsements.end());
  protos::Transaction transaction;
  protos::TransactionAction& entry = *transaction.add_actions();
  entry.set_header(signature_header);
  entry.set_payload(action.SerializeAsString());
  return transaction.SerializeAsString();
}

std::string Proposal(const Invocation& invocation) {
  protos::ChaincodeInvocationSpec input;
  protos::ChaincodeSpec& spec = *input.mutable_chaincode_spec();
  spec.set_type(kGoChaincode);
  spec.mutable_chaincode_id()->set_name(invocation.chaincode);
  for (const std::string& argument : invocation.arguments) spec.mutable_input()->add_args(argument);
  protos::ChaincodeProposalPayload payload;
  payload.set_input(Encode(input));
  return Encode(payload);
}

std::string ProposalResponse(const Invocation& invocation, const std::string& transaction_id,
                             const std::string& proposal_hash) {
  protos::ChaincodeAction action;
  action.set_results(invocation.results);
  if (!invocation.event.empty()) {
    protos::ChaincodeEvent event;
    event.set_chaincode_id(invocation.chaincode);
    event.set_tx_id(transaction_id);
    event.set_event_name(invocation.event);
    event.set_payload(invocation.event_payload);
    action.set_events(Encode(event));
  }
  action.mutable_response()->set_status(kOk);
  action.mutable_chaincode_id()->set_name(invocation.chaincode);
  action.mutable_chaincode_id()->set_version(invocation.version);
  protos::ProposalResponsePayload response;
  response.set_proposal_hash(proposal_hash);
  response.set_extension(Encode(action));
  return Encode(response);
}

}  // namespace

std::string MakeNonce(const Network& network, std::string_view label) {
  return crypto::Sha256(fmt::format("testnet nonce {} {}", network.config().seed, label))
      .ToString()
      .substr(0, kNonceBytes);
}

std::string MakeTransactionId(base::ByteView nonce, base::ByteView creator) {
  return crypto::Sha256({nonce, creator}).ToHex();
}

common::ChannelHeader MakeChannelHeader(int type, const std::string& channel, base::WallTime time) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
  common::ChannelHeader header;
  header.set_type(type);
  header.set_channel_id(channel);
  header.mutable_timestamp()->set_seconds(seconds.time_since_epoch().count());
  header.mutable_timestamp()->set_nanos(static_cast<std::int32_t>(base::Duration(time - seconds).count()));
  return header;
}

common::SignatureHeader MakeSignatureHeader(const Network& network, const Member& creator, std::string_view label) {
  common::SignatureHeader header;
  header.set_creator(creator.SerializedIdentity().ToString());
  header.set_nonce(MakeNonce(network, label));
  return header;
}

std::string MakeEnvelope(const common::ChannelHeader& channel_header, const common::SignatureHeader& signature_header,
                         std::string data, const Member* signer) {
  common::Payload payload;
  payload.mutable_header()->set_channel_header(Encode(channel_header));
  payload.mutable_header()->set_signature_header(Encode(signature_header));
  payload.set_data(std::move(data));
  common::Envelope envelope;
  envelope.set_payload(Encode(payload));
  if (signer != nullptr) envelope.set_signature(signer->key.Sign(envelope.payload()));
  return Encode(envelope);
}

std::string MakeTransaction(const Network& network, const TransactionRequest& request) {
  return MakeTransaction(MakeSignatureHeader(network, *request.client, request.nonce_label), request);
}

std::string MakeTransaction(const common::SignatureHeader& creator, const TransactionRequest& request) {
  common::ChannelHeader channel = MakeChannelHeader(common::ENDORSER_TRANSACTION, request.channel, request.time);
  channel.set_tx_id(MakeTransactionId(creator.nonce(), creator.creator()));
  protos::ChaincodeHeaderExtension extension;
  extension.mutable_chaincode_id()->set_name(request.invocation.chaincode);
  channel.set_extension(Encode(extension));

  const std::string proposal = Proposal(request.invocation);
  const std::string proposal_hash = crypto::Sha256({Encode(channel), Encode(creator), proposal}).ToString();
  const std::string response = ProposalResponse(request.invocation, channel.tx_id(), proposal_hash);
  std::vector<protos::Endorsement> endorsements;
  for (const Member* endorser : request.endorsers) {
    protos::Endorsement& endorsement = endorsements.emplace_back();
    endorsement.set_endorser(endorser->SerializedIdentity().ToString());
    endorsement.set_signature(endorser->key.Sign(response + endorsement.endorser()));
  }
  return MakeEnvelope(channel, creator, AssembleTransaction(Encode(creator), proposal, response, endorsements),
                      request.client);
}

}  // namespace grapevine::testnet
