// A peer with a gateway, applications that call it, and Fabric peers to which it passes calls on, on virtual time.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gateway/gateway.pb.h"
#include "ledger/varint.h"
#include "msp/certificate.h"
#include "msp/msp_folder.h"
#include "msp/msp_message_crypto.h"
#include "peer/proposal.pb.h"
#include "services/event_world.h"
#include "services/gateway/gateway.h"
#include "services/given_members.h"
#include "simulation/orderer_dialer.h"
#include "testnet/transactions.h"
#include "wire/field_reader.h"

namespace grapevine::services {

// One call: its messages, and how it ended.
class ClientCall final : public base::StreamHandler {
 public:
  ClientCall(std::unique_ptr<base::Stream> stream, base::Bytes request, std::size_t credit)
      : stream_(std::move(stream)) {
    stream_->SetHandler(*this);
    stream_->Send(std::move(request));
    stream_->HalfClose();
    stream_->Read(credit);
  }

  base::Stream& stream() { return *stream_; }
  const std::vector<std::string>& messages() const { return messages_; }
  const std::optional<base::Status>& end() const { return end_; }
  base::StatusCode code() const {
    EXPECT_TRUE(end_) << "the call has not ended";
    return end_ ? end_->code : base::StatusCode::kUnknown;
  }
  template <typename Message>
  Message Parsed(std::size_t index = 0) const {
    Message message;
    EXPECT_TRUE(index < messages_.size() && message.ParseFromString(messages_[index]));
    return message;
  }

  void OnMessage(base::Bytes message) override { messages_.push_back(message.ToString()); }
  void OnSent(std::size_t) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& status) override { end_ = status; }

 private:
  std::unique_ptr<base::Stream> stream_;
  std::vector<std::string> messages_;
  std::optional<base::Status> end_;
};

// Returns the address, MSP id and message of each gateway.ErrorDetail.
inline std::vector<std::string> ErrorDetailsOf(const base::Status& status) {
  std::vector<std::string> details;
  for (wire::FieldReader reader(status.details); reader.Next();) {
    if (!reader.field().IsBytes(3)) continue;
    gateway::ErrorDetail detail;
    EXPECT_TRUE(detail.ParseFromString(std::string(ledger::BytesField(reader.field().bytes, 2))));
    details.push_back(detail.address() + " " + detail.msp_id() + " " + detail.message());
  }
  return details;
}

// A Fabric peer's gateway: does what a test says, and notes what it is asked.
struct FabricPeer {
  using Answer = std::function<void(std::unique_ptr<base::UnaryCall>)>;

  explicit FabricPeer(simulation::Host& on) : host(on) {
    for (const char* name : {"Evaluate", "Endorse", "Submit", "CommitStatus"}) {
      methods.push_back(host.server().ServeUnary(std::string("/gateway.Gateway/") + name,
                                                 [this, name](std::unique_ptr<base::UnaryCall> call) {
                                                   asked.emplace_back(name);
                                                   requests.push_back(call->request().ToString());
                                                   answer(std::move(call));
                                                 }));
    }
  }

  simulation::Host& host;
  std::vector<std::string> asked;
  std::vector<std::string> requests;
  Answer answer = [this](std::unique_ptr<base::UnaryCall> call) {
    call->Respond({.status = {}, .response = base::Bytes("answer of " + host.name())});
  };
  std::vector<base::Handle> methods;
};

inline FabricPeer::Answer Failing(base::Status status) {
  return [status](std::unique_ptr<base::UnaryCall> call) { call->Respond({.status = status, .response = {}}); };
}

// What a block of a test holds.
struct MadeTransaction {
  std::string id;
  int code = 0;
  std::string event{};  // payload; empty: none
  std::string chaincode = "basic";
  std::string event_name = "event";
};

struct GatewayWorld : EventWorld {
  // Without `orderers`, transactions are passed on to other peers.
  explicit GatewayWorld(GatewayConfig config = {}, LocalQueries* queries = nullptr,
                        const OrderingService* orderers = nullptr) {
    const auto& organization = network.organizations()[0];
    local = msp::LoadLocalMsp(testnet::LocalMspFolder(organization, organization.nodes[0]), "Org1MSP",
                              msp::MspVersion::kV1_4_3, peer.executor().WallNow())
                .value();
    crypto = std::make_unique<msp::MspMessageCrypto>(peer.environment(), *local);
    members.members.push_back(
        {.organization = "Org1MSP", .identity = {}, .endpoint = "peer:7051", .external_endpoint = {}, .is_self = true});
    gateway =
        std::make_unique<Gateway>(peer.environment(),
                                  GatewayParts{.server = peer.server(),
                                               .transport = peer.transport(),
                                               .channels = channels,
                                               .members = members,
                                               .queries = queries,
                                               .opens_channels = [this] { return opens_channels; },
                                               .orderers = orderers == nullptr ? nullptr : &dialer,
                                               .find_orderers = [orderers](const std::string&) { return *orderers; }},
                                  EndorserIdentity{.msp = local->msp,
                                                   .identity = local->serialized_identity,
                                                   .crypto = *crypto,
                                                   .sign = msp::SignerOf(*local)},
                                  config);
  }

  // With a TLS certificate of that organisation, and chaincode "basic".
  FabricPeer& AddFabricPeer(const std::string& name, std::uint64_t height, std::size_t organization = 0) {
    const testnet::Member& member = network.organizations()[organization].nodes[1];
    simulation::HostOptions options;
    options.tls.server_certificate = msp::Certificate::FromPem(member.tls_certificate).value()->der();
    simulation::Host& host = world.AddHost(name, options);
    members.members.push_back({.organization = member.msp_id,
                               .identity = {},
                               .endpoint = host.endpoint(),
                               .external_endpoint = {},
                               .height = height,
                               .chaincodes = {{.name = "basic"}}});
    return *fabric.emplace_back(std::make_unique<FabricPeer>(host));
  }

  // A validated block with these transactions, which nobody has signed.
  void AddTransactions(const std::vector<MadeTransaction>& transactions) {
    std::vector<std::string> envelopes;
    std::string codes;
    for (const MadeTransaction& made : transactions) {
      envelopes.push_back(EnvelopeOf(made));
      codes += static_cast<char>(made.code);
    }
    ledger::BlockView block;
    block.has_header = true;
    block.header.number = chain.size();
    block.transactions.assign(envelopes.begin(), envelopes.end());
    block.metadata = {"", "", codes, "", ""};
    chain.Add(ledger::SerializeBlock(block));
  }
  static std::string EnvelopeOf(const MadeTransaction& made) {
    common::ChannelHeader header = testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, "mychannel", {});
    header.set_tx_id(made.id);
    protos::ChaincodeAction result;
    if (!made.event.empty()) {
      protos::ChaincodeEvent event;
      event.set_chaincode_id(made.chaincode);
      event.set_tx_id(made.id);
      event.set_event_name(made.event_name);
      event.set_payload(made.event);
      result.set_events(event.SerializeAsString());
    }
    protos::ProposalResponsePayload response;
    response.set_extension(result.SerializeAsString());
    protos::ChaincodeActionPayload payload;
    payload.mutable_action()->set_proposal_response_payload(response.SerializeAsString());
    protos::Transaction transaction;
    transaction.add_actions()->set_payload(payload.SerializeAsString());
    return testnet::MakeEnvelope(header, {}, transaction.SerializeAsString(), nullptr);
  }

  std::unique_ptr<ClientCall> Call(const std::string& method, const std::string& request,
                                   base::Connection* client = nullptr, std::size_t credit = 1000000) {
    base::Connection& used = client == nullptr ? *connection : *client;
    return std::make_unique<ClientCall>(used.Open("/gateway.Gateway/" + method, {}), base::Bytes(request), credit);
  }
  // Until nothing more happens.
  std::unique_ptr<ClientCall> Ask(const std::string& method, const std::string& request) {
    auto call = Call(method, request);
    Settle();
    return call;
  }
  // Starts a call, and lets `time` pass.
  std::unique_ptr<ClientCall> CallFor(base::Duration time, const std::string& method, const std::string& request) {
    auto call = Call(method, request);
    world.scheduler().RunFor(time);
    return call;
  }
  // The transaction has so many bytes of data.
  std::string SubmitRequest(std::size_t bytes = 10) const { return SubmitRequest(user, {}, "mychannel", bytes); }
  // The request names "mychannel", whichever channel the envelope has.
  std::string SubmitRequest(const testnet::Member& signer, const std::string& id = {},
                            const std::string& channel = "mychannel", std::size_t bytes = 10) const {
    common::ChannelHeader header = testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, channel, {});
    header.set_tx_id(id);
    gateway::SubmitRequest request;
    request.set_channel_id("mychannel");
    request.mutable_prepared_transaction()->ParseFromString(testnet::MakeEnvelope(
        header, testnet::MakeSignatureHeader(network, signer, id), std::string(bytes, 'x'), &signer));
    return request.SerializeAsString();
  }
  std::string StatusRequest(const std::string& transaction, const testnet::Member& signer,
                            const std::string& channel = "mychannel") const {
    gateway::CommitStatusRequest request;
    request.set_transaction_id(transaction);
    request.set_channel_id(channel);
    request.set_identity(signer.SerializedIdentity().ToString());
    gateway::SignedCommitStatusRequest signed_request;
    signed_request.set_request(request.SerializeAsString());
    signed_request.set_signature(signer.key.Sign(signed_request.request()));
    return signed_request.SerializeAsString();
  }
  std::string StatusRequest(const std::string& transaction) const { return StatusRequest(transaction, user); }
  std::string EventsRequest(const std::function<void(gateway::ChaincodeEventsRequest&)>& change = {}) const {
    gateway::ChaincodeEventsRequest request;
    request.set_channel_id("mychannel");
    request.set_chaincode_id("basic");
    request.set_identity(user.SerializedIdentity().ToString());
    if (change) change(request);
    gateway::SignedChaincodeEventsRequest signed_request;
    signed_request.set_request(request.SerializeAsString());
    signed_request.set_signature(user.key.Sign(signed_request.request()));
    return signed_request.SerializeAsString();
  }
  // Good for Evaluate and for Endorse.
  std::string ProposalRequest(const std::string& chaincode = "basic", const std::string& channel = "mychannel",
                              const std::vector<std::string>& organizations = {}) const {
    const std::string creator = user.SerializedIdentity().ToString();
    common::ChannelHeader header = testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, channel, {});
    header.set_tx_id(testnet::MakeTransactionId("nonce", creator));
    protos::ChaincodeHeaderExtension extension;
    extension.mutable_chaincode_id()->set_name(chaincode);
    header.set_extension(extension.SerializeAsString());
    common::SignatureHeader signature;
    signature.set_creator(creator);
    signature.set_nonce("nonce");
    common::Header both;
    both.set_channel_header(header.SerializeAsString());
    both.set_signature_header(signature.SerializeAsString());
    protos::ChaincodeInvocationSpec invocation;
    invocation.mutable_chaincode_spec()->mutable_chaincode_id()->set_name(chaincode);
    invocation.mutable_chaincode_spec()->mutable_input()->add_args("get");
    protos::ChaincodeProposalPayload payload;
    payload.set_input(invocation.SerializeAsString());
    protos::Proposal proposal;
    proposal.set_header(both.SerializeAsString());
    proposal.set_payload(payload.SerializeAsString());
    gateway::EndorseRequest request;
    request.set_channel_id(channel);
    for (const std::string& organization : organizations) request.add_endorsing_organizations(organization);
    request.mutable_proposed_transaction()->set_proposal_bytes(proposal.SerializeAsString());
    request.mutable_proposed_transaction()->set_signature(user.key.Sign(proposal.SerializeAsString()));
    return request.SerializeAsString();
  }

  std::optional<msp::LocalMsp> local;
  std::unique_ptr<msp::MspMessageCrypto> crypto;
  GivenMembers members;
  simulation::OrdererDialer dialer{peer};
  bool opens_channels = false;
  std::vector<std::unique_ptr<FabricPeer>> fabric;
  std::unique_ptr<Gateway> gateway;
};

}  // namespace grapevine::services
