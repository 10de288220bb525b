#include "services/gateway/height_probe.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/grpc_methods.h"
#include "common/common.pb.h"
#include "gateway/gateway.pb.h"
#include "ledger/varint.h"
#include "peer/proposal.pb.h"
#include "services/gateway/endorser_answer.h"
#include "validation/transaction.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::services {

namespace {

constexpr base::Duration kHeightInterval = std::chrono::milliseconds(50);

// Returns a serialised protos.Proposal for qscc's GetChainInfo.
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

// Reads a protos.Response, whose payload is a common.BlockchainInfo.
std::uint64_t ReadChainHeight(base::ByteView response) {
  constexpr std::uint32_t kPayloadField = 3;
  constexpr std::uint32_t kHeightField = 1;
  for (wire::FieldReader reader(ledger::BytesField(response, kPayloadField)); reader.Next();) {
    if (reader.field().IsVarint(kHeightField)) return reader.field().integer;
  }
  return 0;
}

class HeightProbe {
 public:
  HeightProbe(GatewayContext& context, GatewayChannel& channel, PeerAddress address)
      : context_(context), channel_(channel), address_(std::move(address)) {
    const bool knows_transaction = height_ == channel.progress.height() && !channel.progress.transaction().empty();
    knows_transaction ? AskForStatus() : AskForHeight();
  }

 private:
  using Take = void (HeightProbe::*)(const base::UnaryResult&);

  void AskForStatus() {
    ::gateway::CommitStatusRequest request;
    request.set_transaction_id(channel_.progress.transaction());
    request.set_channel_id(channel_.view.config()->channel_id());
    request.set_identity(context_.identity.identity.ToString());
    Send(methods::kCommitStatus, request.SerializeAsString(), &HeightProbe::TakeStatus);
  }

  void TakeStatus(const base::UnaryResult& answer) { answer.status.ok() ? Confirm(height_) : AskForHeight(); }

  void AskForHeight() {
    Send(methods::kProcessProposal, MakeChainInfoProposal(context_, channel_.view.config()->channel_id()),
         &HeightProbe::TakeHeight);
  }

  void TakeHeight(const base::UnaryResult& result) {
    const EndorserAnswer answer = Understand(result, /*is_own=*/false);
    if (!answer.status.ok()) {
      return End(base::Fail(base::ErrorCode::kDenied,
                            "it may lack block {}, and answers this peer neither gateway/CommitStatus nor "
                            "qscc/GetChainInfo, one of which the channel's ACLs must allow: {}",
                            height_ - 1, answer.status.message));
    }
    if (const std::uint64_t height = ReadChainHeight(answer.response); height >= height_) return Confirm(height);
    if (IsOver()) return Miss();
    pending_ = context_.environment.executor.After(kHeightInterval, [this] { AskForHeight(); });
  }

  bool IsOver() const { return context_.environment.executor.Now() + kHeightInterval >= limit_; }

  // The signed requests of both methods have the request in field 1, and its signature in field 2.
  void Send(const char* method, std::string text, Take take) {
    const auto answered = [this, take](const PeerConnections::Answer& answer) {
      if (!answer) return End(std::unexpected(answer.error()));
      !answer->status.ok() && IsOver() ? Miss() : (this->*take)(*answer);
    };
    const base::Bytes request(std::move(text));
    pending_ = context_.identity.crypto.Sign(
        request, [this, method, request, answered](const base::Result<base::Bytes>& signature) {
          if (!signature) return End(std::unexpected(signature.error()));
          base::Bytes message(wire::FieldWriter().Bytes(1, request).Bytes(2, *signature).Take());
          pending_ = context_.peers.Call(
              address_, {.method = method, .message = std::move(message), .deadline = limit_}, answered);
        });
  }

  void Confirm(std::uint64_t height) {
    channel_.progress.Confirmed(address_.endpoint, height);
    End(height);
  }

  void Miss() {
    channel_.progress.Missed(address_.endpoint, height_);
    End(0);
  }

  // This destroys the object. It leaves the table first, so that an observer can begin the next probe.
  void End(const base::Result<std::uint64_t>& outcome) {
    const auto self = channel_.probes.extract(address_.endpoint);
    channel_.probed.Tell(address_.endpoint, outcome);
  }

  GatewayContext& context_;
  GatewayChannel& channel_;
  PeerAddress address_;
  std::uint64_t height_ = channel_.needed_height();
  base::SteadyTime limit_ = context_.environment.executor.Now() + context_.config.state_wait;
  base::Handle pending_;
};

}  // namespace

void ProbeHeight(GatewayContext& context, GatewayChannel& channel, const PeerAddress& address) {
  if (channel.probes.contains(address.endpoint)) return;
  channel.probes[address.endpoint] =
      base::Handle([probe = std::make_unique<HeightProbe>(context, channel, address)] {});
}

}  // namespace grapevine::services
