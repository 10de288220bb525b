#include "services/queries/proposal.h"

#include <utility>

#include "common/common.pb.h"
#include "peer/endorser.pb.h"
#include "peer/proposal.pb.h"
#include "wire/field_writer.h"

namespace grapevine::services {

namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;

// Everything that a proposal consists of.
struct Parts {
  protos::SignedProposal signed_proposal;
  protos::Proposal proposal;
  common::Header header;
  common::ChannelHeader channel;
  common::SignatureHeader signature;
  protos::ChaincodeHeaderExtension extension;
  protos::ChaincodeProposalPayload payload;
  protos::ChaincodeInvocationSpec invocation;
};

Result<void> Decode(base::ByteView serialized, Parts& parts) {
  if (!parts.signed_proposal.ParseFromArray(serialized.data(), static_cast<int>(serialized.size())) ||
      !parts.proposal.ParseFromString(parts.signed_proposal.proposal_bytes())) {
    return Fail(ErrorCode::kInvalid, "the proposal is malformed");
  }
  if (!parts.header.ParseFromString(parts.proposal.header()) ||
      !parts.channel.ParseFromString(parts.header.channel_header()) ||
      !parts.signature.ParseFromString(parts.header.signature_header())) {
    return Fail(ErrorCode::kInvalid, "the header of the proposal is malformed");
  }
  if (!parts.extension.ParseFromString(parts.channel.extension()) || parts.extension.chaincode_id().name().empty()) {
    return Fail(ErrorCode::kInvalid, "the header of the proposal names no chaincode");
  }
  if (!parts.payload.ParseFromString(parts.proposal.payload()) ||
      !parts.invocation.ParseFromString(parts.payload.input()) || !parts.invocation.chaincode_spec().has_input()) {
    return Fail(ErrorCode::kInvalid, "the payload of the proposal holds no invocation");
  }
  return {};
}

Result<void> CheckHeader(const Parts& parts) {
  const int type = parts.channel.type();
  if (type != common::ENDORSER_TRANSACTION && type != common::CONFIG) {
    return Fail(ErrorCode::kInvalid, "invalid header type {}", type);
  }
  if (parts.channel.epoch() != 0) return Fail(ErrorCode::kInvalid, "epoch is non-zero");
  if (parts.signature.nonce().empty()) return Fail(ErrorCode::kInvalid, "nonce is empty");
  if (parts.signature.creator().empty()) return Fail(ErrorCode::kInvalid, "creator is empty");
  const std::string expected = crypto::Sha256({parts.signature.nonce(), parts.signature.creator()}).ToHex();
  if (parts.channel.tx_id() != expected) {
    return Fail(ErrorCode::kInvalid, "incorrectly computed txid '{}' -- expected '{}'", parts.channel.tx_id(),
                expected);
  }
  return {};
}

}  // namespace

Result<Proposal> ParseProposal(base::ByteView signed_proposal) {
  Parts parts;
  if (auto decoded = Decode(signed_proposal, parts); !decoded) return std::unexpected(decoded.error());
  if (auto checked = CheckHeader(parts); !checked) return std::unexpected(checked.error());
  const protos::ChaincodeSpec& spec = parts.invocation.chaincode_spec();
  const std::string input = wire::FieldWriter().Bytes(1, parts.payload.input()).Take();
  return Proposal{
      .channel = parts.channel.channel_id(),
      .transaction_id = parts.channel.tx_id(),
      .chaincode = parts.extension.chaincode_id().name(),
      .invoked_chaincode = spec.chaincode_id().name(),
      .arguments = {spec.input().args().begin(), spec.input().args().end()},
      .seconds = parts.channel.timestamp().seconds(),
      .request = {.data = base::Bytes::Copy(parts.signed_proposal.proposal_bytes()),
                  .identity = base::Bytes::Copy(parts.signature.creator()),
                  .signature = base::Bytes::Copy(parts.signed_proposal.signature())},
      .hash = crypto::Sha256({parts.header.channel_header(), parts.header.signature_header(), input}),
  };
}

}  // namespace grapevine::services
