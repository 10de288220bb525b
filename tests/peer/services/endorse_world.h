// A peer that runs chaincode "basic" and collects endorsements, other endorsers, and an ordering service, on virtual
// time.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "endorsement/refused_query.h"
#include "peer/endorser.pb.h"
#include "services/defined_chaincodes.h"
#include "services/gateway_world.h"
#include "services/relay_world.h"

namespace grapevine::services {

// How an endorser answers: with its endorsement unless a test says otherwise.
struct GivenAnswers {
  // What was endorsed: the results of a transaction.
  static std::string PayloadOf(const std::string& results = {}) {
    protos::ChaincodeAction action;
    action.set_results(results);
    action.mutable_response()->set_status(200);
    protos::ProposalResponsePayload payload;
    payload.set_proposal_hash("hash");
    payload.set_extension(action.SerializeAsString());
    return payload.SerializeAsString();
  }

  std::string name;  // as which it endorses
  std::string payload = PayloadOf();
  protos::ChaincodeInterest interest{};
  int status = 200;
  std::string message{};   // of the response
  base::Status failure{};  // instead of a response
  endorsement::QueryRefusal refusal{};
  bool is_silent = false;
  bool signs = true;
  std::vector<std::string> asked{};  // the proposals

  void LackChaincode() {
    payload.clear();
    status = 500;
    message = "chaincode is not installed";
  }

  void Refuse(endorsement::QueryRefusal kind) {
    refusal = kind;
    status = 500;
    message = "refused by " + name;
  }

  base::UnaryResult Answer() const {
    if (!failure.ok()) return {.status = failure, .response = {}};
    protos::ProposalResponse response;
    response.mutable_response()->set_status(status);
    response.mutable_response()->set_message(message);
    response.mutable_response()->set_payload("result of " + name);
    response.set_payload(payload);
    if (status < 400 && signs) {
      response.mutable_endorsement()->set_endorser(name);
      *response.mutable_interest() = interest;
    }
    const std::string field =
        wire::FieldWriter().Integer(endorsement::kRefusalField, std::to_underlying(refusal)).Take();
    return {.status = {}, .response = base::Bytes(response.SerializeAsString() + field)};
  }
};

// The peer's own.
struct OwnEndorser final : LocalQueries {
  base::Handle Ask(base::Bytes signed_proposal, bool, const std::weak_ptr<endorsement::AdmittedCall>&,
                   std::move_only_function<void(base::UnaryResult)> done) override {
    answers.asked.push_back(signed_proposal.ToString());
    ++running;
    base::Handle event;
    if (!answers.is_silent) {
      event = executor->After(delay, [this, done = std::move(done)]() mutable { done(answers.Answer()); });
    }
    return base::Handle([this, event = std::move(event)] { --running; });
  }

  GivenAnswers answers{.name = "own"};
  base::Executor* executor = nullptr;
  base::Duration delay{};
  int running = 0;
};

// Another peer's.
struct OtherEndorser {
  explicit OtherEndorser(simulation::Host& on) : host(on), answers{.name = on.name()} {
    serving =
        host.server().ServeUnary("/protos.Endorser/ProcessProposal", [this](std::unique_ptr<base::UnaryCall> call) {
          if (call->request().ToString().contains("GetChainInfo")) return call->Respond(ChainInfo());
          answers.asked.push_back(call->request().ToString());
          if (answers.is_silent) {
            waiting.push_back(std::move(call));
          } else {
            call->Respond(answers.Answer());
          }
        });
  }

  // The payload is a common.BlockchainInfo, whose first field is the height.
  base::UnaryResult ChainInfo() const {
    protos::ProposalResponse response;
    response.mutable_response()->set_status(height ? 200 : 500);
    wire::FieldWriter info;
    info.Integer(1, height.value_or(0));
    if (is_from_snapshot) info.Element(4, {});  // A snapshot of the genesis block has only default values.
    response.mutable_response()->set_payload(info.Take());
    return {.status = {}, .response = base::Bytes(response.SerializeAsString())};
  }

  simulation::Host& host;
  GivenAnswers answers;
  std::optional<std::uint64_t> height{};  // Without it, qscc's GetChainInfo is refused.
  bool is_from_snapshot = false;
  std::vector<std::unique_ptr<base::UnaryCall>> waiting{};
  base::Handle serving{};
};

struct OwnEndorserFirst {  // These must be there before the gateway.
  OwnEndorser own;
  OrderingService ordering_service;
};

struct EndorseWorld : OwnEndorserFirst, GatewayWorld {
  explicit EndorseWorld(const GatewayConfig& config = {}) : GatewayWorld(config, &own, &ordering_service) {
    own.executor = &peer.executor();
    DefineChaincode(chain, "basic", 1, ReferenceTo("/Channel/Application/Endorsement"));
    members.members[0].chaincodes = {LifecycleOfNode(), {"basic", "1", {}}};
  }

  // peerINDEX of that organisation, with chaincode "basic".
  OtherEndorser& AddEndorser(std::size_t organization, std::size_t index) {
    const testnet::Member& member = network.peer(organization, index);
    simulation::HostOptions options;
    options.tls.server_certificate = msp::Certificate::FromPem(member.tls_certificate).value()->der();
    simulation::Host& host = world.AddHost(member.name.substr(0, member.name.find(".example")), options);
    members.members.push_back({.organization = member.msp_id,
                               .identity = member.SerializedIdentity(),
                               .endpoint = host.endpoint(),
                               .external_endpoint = {},
                               .height = chain.height(),
                               .chaincodes = {{"basic", "1", {}}}});
    return *others.emplace_back(std::make_unique<OtherEndorser>(host));
  }
  GivenOrderer& AddOrderer(const std::string& name = "orderer") {
    GivenOrderer& orderer = *orderers.emplace_back(std::make_unique<GivenOrderer>(world.AddHost(name)));
    ordering_service.orderers.push_back(orderer.address());
    return orderer;
  }

  // To chaincode "basic", with transient data if there is any.
  std::string EndorseRequest(const std::vector<std::string>& organizations = {}, const std::string& secret = {}) const {
    ::gateway::EndorseRequest request;
    EXPECT_TRUE(request.ParseFromString(ProposalRequest("basic", "mychannel", organizations)));
    if (secret.empty()) return request.SerializeAsString();
    protos::SignedProposal& signed_proposal = *request.mutable_proposed_transaction();
    protos::Proposal proposal;
    protos::ChaincodeProposalPayload payload;
    EXPECT_TRUE(proposal.ParseFromString(signed_proposal.proposal_bytes()));
    EXPECT_TRUE(payload.ParseFromString(proposal.payload()));
    (*payload.mutable_transientmap())["value"] = secret;
    proposal.set_payload(payload.SerializeAsString());
    signed_proposal.set_proposal_bytes(proposal.SerializeAsString());
    signed_proposal.set_signature(user.key.Sign(signed_proposal.proposal_bytes()));
    return request.SerializeAsString();
  }

  // By whom the transaction is endorsed that a call gives back; empty if it has failed.
  static std::vector<std::string> EndorsersOf(const ClientCall& call) {
    if (call.messages().empty()) return {};
    common::Payload payload;
    protos::Transaction transaction;
    protos::ChaincodeActionPayload action;
    EXPECT_TRUE(payload.ParseFromString(call.Parsed<::gateway::EndorseResponse>().prepared_transaction().payload()));
    EXPECT_TRUE(transaction.ParseFromString(payload.data()));
    EXPECT_TRUE(transaction.actions_size() == 1 && action.ParseFromString(transaction.actions(0).payload()));
    std::vector<std::string> endorsers;
    for (const protos::Endorsement& endorsement : action.action().endorsements()) {
      endorsers.push_back(endorsement.endorser());
    }
    return endorsers;
  }
  std::vector<std::string> Endorse(const std::string& request) { return EndorsersOf(*Ask("Endorse", request)); }
  std::vector<std::string> Endorse() { return Endorse(EndorseRequest()); }

  std::vector<std::unique_ptr<GivenOrderer>> orderers;
  std::vector<std::unique_ptr<OtherEndorser>> others;
};

}  // namespace grapevine::services
