// Queries of clients: what is answered, endorsed and refused.
#include "services/queries/endorser.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/configtx.pb.h"
#include "ledger/transaction_id.h"
#include "peer/configuration.pb.h"
#include "peer/endorser.pb.h"
#include "services/query_world.h"
#include "testnet/transactions.h"
#include "wire/field_writer.h"

namespace grapevine::services {
namespace {

using ::testing::HasSubstr;

TEST(Endorser, BlocksByNumberHashAndTransaction) {
  QueryWorld world;
  const std::string block = world.chain.block(2).ToString();
  const auto view = ledger::ParseBlock(block).value();
  const std::string id = msp::InspectTransaction(view.transactions[0]).value().id;
  EXPECT_EQ(world.Result("qscc", {"GetBlockByNumber", "mychannel", "2"}), block);
  EXPECT_EQ(world.Result("qscc", {"GetBlockByNumber", "mychannel", "18446744073709551615"}),
            world.chain.block(3).ToString());
  EXPECT_EQ(world.Result("qscc", {"GetBlockByHash", "mychannel", view.header.Hash().ToString()}), block);
  EXPECT_EQ(world.Result("qscc", {"GetBlockByTxID", "mychannel", id}), block);
  // protos.ProcessedTransaction: envelope, then the code, which is left out for a valid one.
  EXPECT_THAT(world.Result("qscc", {"GetTransactionByID", "mychannel", id}),
              ::testing::EndsWith(std::string(view.transactions[0])));
}

TEST(Endorser, ChainInfo) {
  QueryWorld world;
  const auto newest = ledger::ParseBlock(world.chain.block(3)).value();
  EXPECT_EQ(
      world.Result("qscc", {"GetChainInfo", "mychannel"}),
      "\x08\x04\x12\x20" + newest.header.Hash().ToString() + "\x1a\x20" + std::string(newest.header.previous_hash));
}

TEST(Endorser, Configuration) {
  QueryWorld world;
  world.Configure({"Orderer"}, "BatchSize", testnet::BatchSizeValue(7));
  world.AddBlock();
  EXPECT_EQ(world.Result("cscc", {"GetConfigBlock", "mychannel"}), world.chain.block(4).ToString());
  common::Config config;
  ASSERT_TRUE(config.ParseFromString(world.Result("cscc", {"GetChannelConfig", "mychannel"})));
  EXPECT_EQ(config.sequence(), world.chain.config()->sequence());
  EXPECT_TRUE(config.channel_group().groups().contains("Application"));
}

TEST(Endorser, AConfigurationTransactionThatHasNoIdIsFoundByItsNonceAndCreator) {
  QueryWorld world;
  world.Configure({"Orderer"}, "BatchSize", testnet::BatchSizeValue(7));
  world.AddBlock();
  const auto view = ledger::ParseBlock(world.chain.block(4)).value();
  ASSERT_EQ(msp::InspectTransaction(view.transactions[0]).value().id, "");
  EXPECT_THAT(world.Result("qscc", {"GetTransactionByID", "mychannel", ledger::TransactionId(view.transactions[0])}),
              ::testing::EndsWith(std::string(view.transactions[0])));
}

// As fabric-network and explorers check it.
TEST(Endorser, AnswersAboutAChannelAreEndorsed) {
  QueryWorld world;
  const protos::ProposalResponse answer = world.Ask({.arguments = {"GetChainInfo", "mychannel"}});
  EXPECT_EQ(answer.version(), 1);
  EXPECT_EQ(answer.endorsement().endorser(), world.local->serialized_identity.ToString());
  EXPECT_TRUE(world.local->identity->Verify(answer.payload() + answer.endorsement().endorser(),
                                            answer.endorsement().signature()));
  protos::ProposalResponsePayload payload;
  ASSERT_TRUE(payload.ParseFromString(answer.payload()));
  EXPECT_EQ(payload.proposal_hash().size(), 32U);
  protos::ChaincodeAction action;
  ASSERT_TRUE(action.ParseFromString(payload.extension()));
  EXPECT_EQ(action.response().payload(), answer.response().payload());
  EXPECT_EQ(action.results(), "");
  EXPECT_EQ(action.chaincode_id().name(), "qscc");
}

TEST(Endorser, ChannelsAreForTheOwnOrganization) {
  QueryWorld world;
  const Question question{.channel = "", .chaincode = "cscc", .arguments = {"GetChannels"}};
  const protos::ProposalResponse answer = world.Ask(question);
  protos::ChannelQueryResponse channels;
  ASSERT_TRUE(channels.ParseFromString(answer.response().payload()));
  ASSERT_EQ(channels.channels_size(), 1);
  EXPECT_EQ(channels.channels(0).channel_id(), "mychannel");
  EXPECT_FALSE(answer.has_endorsement());

  const testnet::Member& other = world.network.organizations()[1].users[1];
  for (int round = 0; round < 2; ++round) {
    const base::UnaryResult refused = world.Send(world.ProposalOf(question, other), other);
    EXPECT_EQ(refused.status.code, base::StatusCode::kUnknown);
    EXPECT_THAT(refused.status.message, HasSubstr("access denied: channel []"));
    const protos::ProposalResponse with_channel = world.Ask({.chaincode = "cscc", .arguments = {"GetChannels"}}, other);
    EXPECT_EQ(with_channel.response().status(), 500);
    EXPECT_THAT(with_channel.response().message(), HasSubstr("access denied for [GetChannels]"));
  }
}

TEST(Endorser, WhatCannotBeAnswered) {
  QueryWorld world;
  EXPECT_EQ(world.Failure("qscc", {"GetTransactionByID", "mychannel", "X"}),
            "Failed to get transaction with id X, error no such transaction ID [X] in index");
  EXPECT_THAT(world.Failure("qscc", {"GetBlockByNumber", "mychannel", "4"}), HasSubstr("no such block number [4]"));
  EXPECT_THAT(world.Failure("qscc", {"GetBlockByNumber", "mychannel", "-1"}), HasSubstr("parse"));
  EXPECT_THAT(world.Failure("qscc", {"GetBlockByHash", "mychannel", "\xff\x01"}), HasSubstr("[ff01]"));
  EXPECT_THAT(world.Failure("qscc", {"GetBlockByHash", "mychannel"}),
              HasSubstr("missing 3rd argument for GetBlockByHash"));
  EXPECT_THAT(world.Failure("qscc", {"GetChainInfo"}), HasSubstr("Incorrect number of arguments, 1"));
  EXPECT_EQ(world.Failure("qscc", {"Nothing", "mychannel", "1"}),
            "access denied for [Nothing][mychannel]: [Unmapped policy for qscc/Nothing]");
  EXPECT_EQ(world.Failure("cscc", {"Nothing", "mychannel"}), "Requested function Nothing not found.");
  EXPECT_EQ(world.Failure("qscc", {"GetChainInfo", "other\xff"}), "Invalid chain ID, other?");
  EXPECT_EQ(world.Failure("cscc", {"GetConfigBlock", "other"}),
            "access denied for [GetConfigBlock][other]: Failed to get policy manager for channel [other]");
  protos::ACLs acls;
  (*acls.mutable_acls())["qscc/GetChainInfo"].set_policy_ref("Admins");
  world.Configure({"Application"}, "ACLs", acls.SerializeAsString());
  EXPECT_THAT(world.Failure("qscc", {"GetChainInfo", "mychannel"}),
              HasSubstr("access denied for [GetChainInfo][mychannel]"));
}

// The configuration is in the state; its block is not in the ledger.
TEST(Endorser, AfterASnapshot) {
  QueryWorld world;
  world.chain.BeginAt(2);
  state::BlockChanges changes;
  changes.updates[""].keys.Set("CHANNEL_CONFIG_ENV_BYTES",
                               {.version = {}, .value = "\x0a\x02\x08\x07", .metadata = {}});
  world.chain.state.Apply(changes);
  EXPECT_EQ(world.Result("cscc", {"GetChannelConfig", "mychannel"}), "\x08\x07");
  EXPECT_THAT(world.Failure("cscc", {"GetConfigBlock", "mychannel"}), HasSubstr("in the snapshot"));
  const std::string info = world.Result("qscc", {"GetChainInfo", "mychannel"});
  EXPECT_TRUE(info.ends_with("\x22\x02\x08\x01")) << "the last block of the snapshot is told";
}

// What dashboards made for Fabric's peers show.
TEST(Endorser, ProposalsAreCounted) {
  QueryWorld world;
  const Question good{.arguments = {"GetChainInfo", "mychannel"}};
  world.Ask(good);
  world.Failure("qscc", {"GetChainInfo", "other"});
  world.Send("garbage", world.user);
  world.Send(world.ProposalOf(good, world.user), world.admin);
  const base::Metrics& metrics = world.peer.metrics();
  EXPECT_EQ(metrics.CounterValue("endorser_proposals_received"), 4U);
  EXPECT_EQ(metrics.CounterValue("endorser_successful_proposals"), 1U);
  EXPECT_EQ(metrics.CounterValue("endorser_proposal_validation_failures"), 2U);
  const auto& durations = metrics.histograms().at("endorser_proposal_duration").members;
  for (const char* success : {"true", "false"}) {
    const base::Labels labels = {{"channel", "mychannel"}, {"chaincode", "qscc"}, {"success", success}};
    EXPECT_EQ(durations.at(labels)->count(), 1U) << success;
  }
}

TEST(Endorser, AProposalWithoutAChannelIsSuccessfulOnlyIfItIsAnswered) {
  QueryWorld world;
  const base::Metrics& metrics = world.peer.metrics();
  const Question join{.channel = "", .chaincode = "cscc", .arguments = {"JoinChain", ""}};
  ASSERT_EQ(world.Send(join).status.code, base::StatusCode::kUnimplemented);
  EXPECT_EQ(metrics.CounterValue("endorser_successful_proposals"), 0U);
  world.Ask({.channel = "", .chaincode = "cscc", .arguments = {"GetChannels"}});
  EXPECT_EQ(metrics.CounterValue("endorser_successful_proposals"), 1U);
}

TEST(Endorser, ProposalsThatAreRefused) {
  QueryWorld world;
  const Question good{.arguments = {"GetChainInfo", "mychannel"}};
  struct Refusal {
    std::function<void(Question&)> change;
    base::StatusCode code;
    const char* text;
  };
  const std::vector<Refusal> refusals = {
      {[](Question& question) { question.type = 5; }, base::StatusCode::kUnknown, "header type"},
      {[](Question& question) { question.transaction_id = "00"; }, base::StatusCode::kUnknown, "txid"},
      {[](Question& question) { question.nonce = ""; }, base::StatusCode::kUnknown, "nonce"},
      {[](Question& question) { question.clock_offset = 20min; }, base::StatusCode::kUnknown, "timestamp"},
      {[](Question& question) { question.chaincode = "basic"; }, base::StatusCode::kUnimplemented, "basic"},
      {[](Question& question) { question = {.chaincode = "cscc", .arguments = {"JoinChain", ""}}; },
       base::StatusCode::kUnimplemented, "JoinChain"},
      {[](Question& question) { question = {.chaincode = "lscc", .arguments = {"deploy"}}; },
       base::StatusCode::kUnimplemented, "deploy"},
      {[](Question& question) {
         question = {.chaincode = "_lifecycle", .arguments = {"CommitChaincodeDefinition", ""}};
       },
       base::StatusCode::kUnimplemented, "_lifecycle"},
  };
  for (const Refusal& one : refusals) {
    Question question = good;
    one.change(question);
    const base::UnaryResult result = world.Send(question);
    EXPECT_EQ(result.status.code, one.code) << one.text;
    EXPECT_THAT(result.status.message, HasSubstr(one.text));
  }
  EXPECT_EQ(world.Send(world.ProposalOf(good, world.user), world.admin).status.code, base::StatusCode::kUnknown);
  EXPECT_EQ(world.Send("garbage", world.user).status.code, base::StatusCode::kUnknown);

  Question question = good;
  question.channel = "other";
  const protos::ProposalResponse unknown = world.Ask(question);
  EXPECT_EQ(unknown.response().message(), "channel 'other' not found");
  EXPECT_TRUE(unknown.payload().empty());
  question = good;
  question.invoked = "cscc";
  EXPECT_EQ(world.Ask(question).response().status(), 500);
}

// An endorsed answer can be submitted as a transaction; asking again with the same id then is a replay.
TEST(Endorser, ATransactionIdThatIsTaken) {
  QueryWorld world;
  const Question question{.arguments = {"GetChainInfo", "mychannel"}};
  EXPECT_TRUE(world.Send(question).status.ok());
  common::ChannelHeader header = testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, "mychannel", {});
  header.set_tx_id(testnet::MakeTransactionId("nonce", world.user.SerializedIdentity()));
  ledger::BlockView block;
  block.has_header = true;
  block.header.number = world.chain.height();
  const std::string transaction = testnet::MakeEnvelope(header, {}, "", nullptr);
  block.transactions = {transaction};
  world.chain.Add(Validated(ledger::SerializeBlock(block)));
  const base::UnaryResult result = world.Send(question);
  EXPECT_EQ(result.status.code, base::StatusCode::kUnknown);
  EXPECT_THAT(result.status.message, HasSubstr("duplicate transaction"));
}

TEST(Endorser, AChannelThatIsLeft) {
  QueryWorld world;
  world.channels.Close("mychannel");
  EXPECT_EQ(world.Ask({.arguments = {"GetChainInfo", "mychannel"}}).response().status(), 500);
}

TEST(Endorser, QsccHasNoneOfCsccsFunctions) {
  QueryWorld world;
  for (const auto& arguments : {std::vector<std::string>{}, {"GetChannels"}, {"JoinBySnapshotStatus"}}) {
    EXPECT_THAT(world.Failure("qscc", arguments), HasSubstr("Incorrect number of arguments"));
  }
}

TEST(Endorser, AQueryIsRefusedIfTheAclChangesOrTheChannelIsLeftDuringItsRead) {
  for (const bool leaves : {false, true}) {
    QueryWorld world;
    const Question question{.channel = "", .arguments = {"GetChainInfo", "mychannel"}};
    const std::string proposal = world.ProposalOf(question, world.user);
    protos::ProposalResponse answer;
    const auto call = world.connection->Unary(
        "/protos.Endorser/ProcessProposal",
        base::Bytes(wire::FieldWriter().Bytes(1, proposal).Bytes(2, world.user.key.Sign(proposal)).Take()), {},
        [&](const base::UnaryResult& result) {
          EXPECT_TRUE(answer.ParseFromString(result.response.ToString()));
          if (!result.status.ok()) answer.mutable_response()->set_message(result.status.message);
        });
    world.AwaitRead();
    leaves ? world.channels.Close("mychannel") : world.Restrict("qscc/GetChainInfo");
    world.Settle();
    EXPECT_THAT(answer.response().message(), HasSubstr(leaves ? "the channel" : "access denied"));
    EXPECT_EQ(answer.response().payload(), "");
  }
}

TEST(Endorser, AQueryThatNamesADisputedChannelOnlyInItsArgumentsIsRefused) {
  QueryWorld world;
  world.chain.disputed_block = 2;
  const base::UnaryResult result = world.Send({.channel = "", .arguments = {"GetBlockByNumber", "mychannel", "3"}});
  EXPECT_THAT(result.status.message + result.response.ToString(), HasSubstr("differs from that of others"));
}

}  // namespace
}  // namespace grapevine::services
