// Assembles a transaction from a proposal, as the gateway does. It has what the client has signed, as protobuf reads
// it, without the transient data.
#include "endorsement/proposal.h"
#include "endorsement/proposal_form.h"
#include "services/gateway/prepared_transaction.h"
#include "target.h"
#include "testnet/transactions.h"
#include "wire/decode.h"
#include "wire/field_writer.h"

namespace grapevine::fuzz {

namespace {

std::string Nested(std::string content, std::initializer_list<std::uint32_t> fields) {
  for (const std::uint32_t field : fields) content = wire::FieldWriter().Element(field, content).Take();
  return content;
}

template <typename Message>
Message Decoded(base::ByteView bytes) {
  auto message = wire::Decode<Message>(bytes);
  Require(message, "each part of the transaction decodes");
  return std::move(*message);
}

}  // namespace

// The parts are the proposal's Header and its ChaincodeProposalPayload.
std::vector<std::string> Seeds() {
  auto channel = testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, "mychannel", {});
  channel.set_tx_id(testnet::MakeTransactionId("nonce", "creator"));
  channel.set_extension(Nested("basic", {2, 2}));
  return {
      JoinParts({Nested(channel.SerializeAsString(), {1}) + Nested(Nested("creator", {1}) + Nested("nonce", {2}), {2}),
                 Nested("put", {1, 3, 1, 1}) + Nested(Nested("price", {1}) + Nested("4711", {2}), {2})})};
}

bool Fuzz(std::string_view input) {
  const std::string header = TakePart(input);
  const std::string payload = TakePart(input);
  const base::Bytes proposal(Nested(Nested(header, {1}) + Nested(payload, {2}), {1}) + Nested("signature", {2}));
  Require(endorsement::WeighProposal(proposal).value_or(proposal.size()) >= proposal.size(),
          "a proposal counts with all its bytes");
  if (!endorsement::ParseProposal(proposal)) return false;
  const auto sent = wire::Decode<protos::ChaincodeProposalPayload>(payload);
  const auto sent_header = wire::Decode<common::Header>(header);
  if (!sent || !sent_header) return false;  // Go accepts some encodings of lengths that this library refuses.
  const auto envelope = Decoded<common::Payload>(services::PrepareTransaction(proposal, "endorsed", {}).payload());
  Require(envelope.header().channel_header() == sent_header->channel_header(), "the header is the client's");
  const auto transaction = Decoded<protos::Transaction>(envelope.data());
  Require(transaction.actions_size() == 1 && transaction.actions(0).header() == sent_header->signature_header(),
          "there is one action, by the client");
  const auto action = Decoded<protos::ChaincodeActionPayload>(transaction.actions(0).payload());
  Require(action.chaincode_proposal_payload() == Nested(sent->input(), {1}), "only the input is kept");
  return true;
}

}  // namespace grapevine::fuzz
