// A peer that answers queries about one validated channel, and clients that ask them, on virtual time.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "msp/msp_folder.h"
#include "msp/msp_message_crypto.h"
#include "peer/endorser.pb.h"
#include "peer/proposal.pb.h"
#include "services/event_world.h"
#include "services/queries/endorser.h"
#include "testnet/transactions.h"

namespace grapevine::services {

// What a client asks; every part of it can be wrong.
struct Question {
  std::string channel = "mychannel";  // of the header
  std::string chaincode = "qscc";
  std::vector<std::string> arguments;
  std::string invoked{};  // another chaincode than the header's
  int type = common::ENDORSER_TRANSACTION;
  std::string transaction_id{};  // not the right one
  base::Duration clock_offset{};
  std::string nonce = "nonce";
};

struct QueryWorld : EventWorld {
  QueryWorld() {
    const auto& organization = network.organizations()[0];
    local = msp::LoadLocalMsp(testnet::LocalMspFolder(organization, organization.nodes[0]), "Org1MSP",
                              msp::MspVersion::kV1_4_3, peer.executor().WallNow())
                .value();
    crypto = std::make_unique<msp::MspMessageCrypto>(peer.environment(), *local);
    Serve({});
  }

  void Serve(const ProposalServiceConfig& config) {
    endorser.reset();
    endorser = std::make_unique<ProposalService>(peer.environment(), peer.server(), channels,
                                                 EndorserIdentity{.msp = local->msp,
                                                                  .identity = local->serialized_identity,
                                                                  .crypto = *crypto,
                                                                  .sign = msp::SignerOf(*local)},
                                                 config);
  }

  std::string ProposalOf(const Question& question, const testnet::Member& signer) {
    const std::string creator = signer.SerializedIdentity().ToString();
    common::ChannelHeader channel =
        testnet::MakeChannelHeader(question.type, question.channel, peer.executor().WallNow() + question.clock_offset);
    channel.set_tx_id(question.transaction_id.empty() ? testnet::MakeTransactionId(question.nonce, creator)
                                                      : question.transaction_id);
    protos::ChaincodeHeaderExtension extension;
    extension.mutable_chaincode_id()->set_name(question.chaincode);
    channel.set_extension(extension.SerializeAsString());
    common::SignatureHeader signature;
    signature.set_creator(creator);
    signature.set_nonce(question.nonce);
    common::Header header;
    header.set_channel_header(channel.SerializeAsString());
    header.set_signature_header(signature.SerializeAsString());
    protos::ChaincodeInvocationSpec invocation;
    auto& spec = *invocation.mutable_chaincode_spec();
    spec.mutable_chaincode_id()->set_name(question.invoked.empty() ? question.chaincode : question.invoked);
    spec.mutable_input();
    for (const std::string& argument : question.arguments) spec.mutable_input()->add_args(argument);
    protos::ChaincodeProposalPayload payload;
    payload.set_input(invocation.SerializeAsString());
    protos::Proposal proposal;
    proposal.set_header(header.SerializeAsString());
    proposal.set_payload(payload.SerializeAsString());
    return proposal.SerializeAsString();
  }
  base::UnaryResult Send(const std::string& proposal, const testnet::Member& signer) {
    protos::SignedProposal signed_proposal;
    signed_proposal.set_proposal_bytes(proposal);
    signed_proposal.set_signature(signer.key.Sign(proposal));
    std::optional<base::UnaryResult> result;
    const auto call =
        connection->Unary("/protos.Endorser/ProcessProposal", base::Bytes(signed_proposal.SerializeAsString()), {},
                          [&](base::UnaryResult answered) { result = std::move(answered); });
    EXPECT_TRUE(world.scheduler().RunUntil([&] { return result.has_value(); }, 5s));
    return result.value_or(base::UnaryResult{});
  }
  base::UnaryResult Send(const Question& question) { return Send(ProposalOf(question, user), user); }
  protos::ProposalResponse Ask(const Question& question, const testnet::Member& signer) {
    const base::UnaryResult result = Send(ProposalOf(question, signer), signer);
    EXPECT_TRUE(result.status.ok()) << result.status.message;
    protos::ProposalResponse response;
    EXPECT_TRUE(response.ParseFromString(result.response.ToString()));
    return response;
  }
  protos::ProposalResponse Ask(const Question& question) { return Ask(question, user); }
  // The payload of a successful answer.
  std::string Result(const std::string& chaincode, const std::vector<std::string>& arguments) {
    const protos::ProposalResponse answer = Ask({.chaincode = chaincode, .arguments = arguments});
    EXPECT_EQ(answer.response().status(), 200) << answer.response().message();
    return answer.response().payload();
  }
  std::string Failure(const std::string& chaincode, const std::vector<std::string>& arguments) {
    const protos::ProposalResponse answer = Ask({.chaincode = chaincode, .arguments = arguments});
    EXPECT_EQ(answer.response().status(), 500);
    EXPECT_FALSE(answer.has_endorsement());
    EXPECT_FALSE(answer.payload().empty());
    return answer.response().message();
  }

  std::optional<msp::LocalMsp> local;
  std::unique_ptr<msp::MspMessageCrypto> crypto;
  std::unique_ptr<ProposalService> endorser;
};

}  // namespace grapevine::services
