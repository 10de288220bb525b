// A ledger that has never served answers no reads until it has the chain's first end.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "committer/new_ledger_note.h"
#include "node/private_data_node.h"
#include "simulation/model_orderer.h"

namespace grapevine::node {
namespace {

// The orderer tells a height with two more blocks, which only the test gives to the node.
struct NewLedgerNode : PrivateDataNode {
  explicit NewLedgerNode(const std::string& note = "1", bool has_orderer = true)
      : PrivateDataNode(testing::kCollection) {
    Write({{.key = "key", .value = "old"}});
    chain.Order(height() + 1, 200);
    if (has_orderer) orderer.emplace(orderer_host, chain, simulation::OrdererBehaviour{.withholds_from = 0});
    orderers.addresses = {orderer_host.endpoint()};
    WriteLedgerNote(committer::kNewLedgerNote, note);
    Rejoin();
  }

  Reply AskSystem(const std::string& chaincode, const std::vector<std::string>& arguments) {
    const Call call = Propose(chaincode, arguments, own.users[0], chaincode == "_lifecycle" ? "" : kChannel);
    RunFor(100ms);
    return call();
  }

  simulation::Host& orderer_host = world.AddHost("orderer");
  simulation::Authority authority{1};
  simulation::OrderedChain chain{authority, kChannel};
  std::optional<simulation::ModelOrderer> orderer;
};

TEST(NewLedger, ACallWaitsAndIsThenToldHowFarThePeerIs) {
  NewLedgerNode node;
  const auto first = node.Begin({"read:key"});
  node.RunFor(4s);
  EXPECT_EQ(node.ResultOf(first), "waits");
  node.RunFor(1s);
  ASSERT_EQ(node.ResultOf(first), "UNAVAILABLE");
  EXPECT_THAT(first().status->message, ::testing::HasSubstr("has 4 of 6 blocks"));
  node.RunFor(10s);
  EXPECT_EQ(node.channel().serving().state, ServingState::kCatchingUp);
  EXPECT_THAT(node.channel().serving().reason, ::testing::HasSubstr("reads are refused until it has 6 blocks"));

  node.chain.Order(50, 200);  // The end that counts is the first one.
  node.RunFor(20s);
  const auto second = node.Begin({"read:key"});
  node.AddBlocks(1);
  const auto push = node.Order({{.key = "key", .value = "new"}});
  EXPECT_EQ(node.ResultOf(second), "waits") << "the last block waits for its private data";
  node.Push(push);
  EXPECT_EQ(node.ResultOf(second), "new");
  node.RunFor(1min);
  EXPECT_EQ(node.Ask({"read:key"}), "new");
}

TEST(NewLedger, HeightsBlocksAndPackagesAreToldButNotThatATransactionIsAbsent) {
  NewLedgerNode node;
  node.RunFor(1s);
  const auto status_of = [&](const std::string& chaincode, const std::vector<std::string>& arguments) {
    const auto reply = node.AskSystem(chaincode, arguments);
    protos::ProposalResponse response;
    if (reply.messages.empty() || !response.ParseFromString(reply.messages[0]))
      return std::string(reply.status ? base::ToString(reply.status->code) : "waits");
    return std::to_string(response.response().status());
  };
  EXPECT_EQ(status_of("qscc", {"GetChainInfo", kChannel}), "200");
  EXPECT_EQ(status_of("qscc", {"GetBlockByNumber", kChannel, "3"}), "200");
  EXPECT_EQ(status_of("_lifecycle", {"QueryInstalledChaincodes", ""}), "200");
  EXPECT_EQ(status_of("qscc", {"GetTransactionByID", kChannel, "later"}), "UNAVAILABLE");
  EXPECT_EQ(status_of("cscc", {"GetChannelConfig", kChannel}), "waits");
  node.AddBlocks(2);
  EXPECT_EQ(status_of("qscc", {"GetTransactionByID", kChannel, "later"}), "500");
}

TEST(NewLedger, OnlySomeCallsWait) {
  NewLedgerNode node;
  for (int round = 0; round < 2; ++round) {
    committer::ChannelView& view = *node.channel().view();
    std::size_t refused = 0;
    std::vector<std::optional<base::Handle>> waits;
    for (std::size_t i = 0; i < committer::ChannelView::kMaxCatchUpWaits + 3; ++i)
      waits.push_back(view.AwaitHeight(view.current_height(), [&](const auto& reached) { refused += !reached; }));
    node.RunFor(1s);
    EXPECT_EQ(refused, 3U);
  }
}

TEST(NewLedger, AnEarlierLedgerOfThisProcessSkipsNoWait) {
  NewLedgerNode node;
  node.RunFor(1s);
  node.channel().ResumeServing();
  node.RunFor(1s);
  EXPECT_EQ(node.Ask({"read:key"}), "waits");
}

TEST(NewLedger, APeerThatLearnsOfNoEndAnswersUntilItDoes) {
  NewLedgerNode node("1", /*has_orderer=*/false);
  node.RunFor(11s);
  EXPECT_EQ(node.Ask({"read:key"}), "old");
  node.orderer.emplace(node.orderer_host, node.chain, simulation::OrdererBehaviour{.withholds_from = 0});
  node.RunFor(15s);
  EXPECT_EQ(node.Ask({"read:key"}), "waits");
}

TEST(NewLedger, ALedgerThatHasServedAnswersWhileItIsBehind) {
  NewLedgerNode node("0");
  EXPECT_EQ(node.Ask({"read:key"}), "old");
  node.RunFor(5s);
  EXPECT_EQ(node.Ask({"read:key"}), "old");
}

TEST(NewLedger, WithoutAnEndItStillNeedsTheBlocksThatItHasStored) {
  NewLedgerNode node("1", /*has_orderer=*/false);
  const auto push = node.Order({{.key = "key", .value = "new"}});
  node.RunFor(1s);
  node.Rejoin();
  node.RunFor(11s);
  const auto call = node.Begin({"read:key"});
  EXPECT_EQ(node.ResultOf(call), "waits");
  node.Push(push);
  EXPECT_EQ(node.ResultOf(call), "new");
}

}  // namespace
}  // namespace grapevine::node
