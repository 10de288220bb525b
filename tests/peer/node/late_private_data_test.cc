// What applications get while private data that the peer is entitled to has not arrived.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "endorsement/refused_query.h"
#include "node/serving_node.h"

namespace grapevine::node {
namespace {

// The newest block has a private transaction, whose data only the endorser has, and a public one.
struct LateDataNode : ServingNode {
  explicit LateDataNode(base::Duration pull_retry_threshold = 60s) : ServingNode(pull_retry_threshold) {
    ids = Store(blocks.Invoke({PrivateWrite("42"), PublicWrite()}));
    block = height() - 1;
  }

  void Push() { Send(AddPeer(own, own.nodes[1]), testing::PushOf(ids[0], "42")); }
  Call Listen(std::uint64_t number) { return Deliver(services::kPrivateBlocks, number, user); }
  static bool HasAnswer(const Call& call) { return !call().messages.empty(); }
  static bool HasValue(const Call& listener) {
    return HasAnswer(listener) && listener().messages[0].contains(testing::PrivateSet("42"));
  }
  // Returns what the chaincode answers, or the status of the call.
  std::string Range() {
    const Call call = Propose(testing::kChaincode, {"range"}, user);
    EXPECT_TRUE(RunUntil([&] { return call().status.has_value(); }));
    if (!HasAnswer(call)) return base::ToString(call().status.value().code);
    protos::ProposalResponse response;
    EXPECT_TRUE(response.ParseFromString(call().messages[0]));
    return response.response().payload() + response.response().message();
  }

  const testnet::Member& user = own.users[1];
  std::vector<std::string> ids;
  std::uint64_t block = 0;
};

TEST(LatePrivateData, EventsAndCommitStatusesOfTheBlockAndLaterOnesWait) {
  LateDataNode node;
  const std::string later = node.Store(node.blocks.Invoke({ServingNode::PublicWrite()}))[0];
  const std::vector waiting = {node.Listen(node.block), node.CommitStatus(node.ids[1], node.user),
                               node.CommitStatus(later, node.user),
                               node.Deliver(services::kBlocks, node.block, node.user)};
  const auto earlier = node.Listen(1);
  node.RunFor(50s);
  EXPECT_TRUE(node.HasAnswer(earlier));
  for (const auto& call : waiting) EXPECT_FALSE(node.HasAnswer(call));
  EXPECT_TRUE(node.channel().is_held_for_private_data());
  const std::string awaited = node.channel().status().awaited_private_data;
  EXPECT_TRUE(awaited.starts_with("block 3, transaction 0, chaincode marbles, collection prices, endorsed by ") &&
              awaited.contains("; the wait ends in 1"))
      << awaited;
  node.Push();
  node.RunFor(1s);
  for (const auto& call : waiting) EXPECT_TRUE(node.HasAnswer(call));
  EXPECT_TRUE(node.HasValue(waiting[0]));
  EXPECT_FALSE(node.channel().is_held_for_private_data());
  EXPECT_EQ(node.channel().status().awaited_private_data, "");
  EXPECT_EQ(node.Range(), "1 rows");
}

TEST(LatePrivateData, ARestartBeginsTheWaitAnewUnlessTheThresholdHasEndedIt) {
  LateDataNode node(20s);
  node.RunFor(10s);
  node.Rejoin();
  const auto listener = node.Listen(node.block);
  const auto status = node.CommitStatus(node.ids[0], node.user);
  node.RunFor(19s);
  EXPECT_FALSE(node.HasAnswer(listener));
  node.RunFor(3s);
  EXPECT_TRUE(node.HasAnswer(listener));
  EXPECT_FALSE(node.HasValue(listener));
  EXPECT_TRUE(node.HasAnswer(status));
  EXPECT_TRUE(endorsement::IsRefusedQuery(node.Range()));
  node.Rejoin();
  const auto late_listener = node.Listen(node.block);
  node.RunFor(1s);
  EXPECT_TRUE(node.HasAnswer(late_listener));
}

TEST(LatePrivateData, OnlyDataOfEarlierBlocksProlongsAWait) {
  LateDataNode node(20s);
  const std::string lost = node.Store(node.blocks.Invoke({ServingNode::PrivateWrite("lost")}))[0];
  const std::string later = node.Store(node.blocks.Invoke({ServingNode::PrivateWrite("43")}))[0];
  const auto status = node.CommitStatus(lost, node.user);
  node.RunFor(15s);
  auto& holder = node.AddPeer(node.own, node.own.nodes[1]);
  node.Send(holder, testing::PushOf(node.ids[0], "42"));
  node.RunFor(15s);
  node.Send(holder, testing::PushOf(later, "43"));
  EXPECT_FALSE(node.HasAnswer(status));
  node.RunFor(7s);
  EXPECT_TRUE(node.HasAnswer(status));
}

TEST(LatePrivateData, WithoutAThresholdOnlyListenersWaitForFiveSeconds) {
  LateDataNode node(0s);
  const auto listener = node.Listen(node.block);
  const auto status = node.CommitStatus(node.ids[0], node.user);
  node.RunFor(4s);
  EXPECT_TRUE(node.HasAnswer(status));
  EXPECT_FALSE(node.HasAnswer(listener));
  node.RunFor(2s);
  EXPECT_TRUE(node.HasAnswer(listener));
}

TEST(LatePrivateData, ANewLedgerBecomesReadyAlthoughEachNewBlockLacksData) {
  LateDataNode node(0s);
  node.channel().SetDeclaredOrderers({{.endpoint = "absent:7050", .tls_authorities = {}}});
  channel::GossipService& sibling = node.AddPeer(node.own, node.own.nodes[1]).gossip.value();
  sibling.JoinChannel(kChannel, {.organizations = {"Org1MSP"}, .anchor_peers = {{node.host.endpoint(), "Org1MSP"}}});
  sibling.UpdateLedgerHeight(kChannel, node.height());
  const auto refuse_slowly = [&](const comm::ReceivedMessagePtr& request) {
    const auto refusal = wire::NewMessage(wire::PrivateDataResponse(), kChannel, request->message().nonce);
    node.host.executor()
        .After(800ms, [request, refusal] { request->Respond(wire::UnsignedEnvelope(refusal)); })
        .Detach();
  };
  const base::Handle requests = sibling.dispatcher().Register<wire::PrivateDataRequest>(kChannel, refuse_slowly);
  for (int i = 0; i < 60; ++i) {
    node.RunFor(500ms);
    testnet::Invocation invalid = ServingNode::PrivateWrite("lost");
    invalid.chaincode = "undefined";
    node.Store(node.blocks.Invoke({invalid}));
    sibling.UpdateLedgerHeight(kChannel, node.height());
  }
  EXPECT_TRUE(node.channel().private_data()->HasUnasked(node.channel().committer()->shown().height));
  EXPECT_EQ(node.channel().serving().state, ServingState::kServing) << node.channel().serving().reason;
}

TEST(LatePrivateData, ARestartedPeerIsUnreadyOnlyForDataThatASiblingHas) {
  for (const bool sibling_waits : {false, true}) {
    LateDataNode node;
    node.RunFor(10s);
    node.Rejoin();
    // Two peers of other organisations tell the chain's height.
    for (const std::size_t index : {0U, 1U, 2U}) {
      const testnet::Organization& organization = node.network.organizations()[index];
      auto& other = node.AddPeer(organization, organization.nodes[1]);
      other.gossip->membership().UpdateExternalEndpoint(other.host.endpoint());
      other.gossip->JoinChannel(kChannel, {.organizations = {"Org1MSP", "Org2MSP", "Org3MSP"},
                                           .anchor_peers = {{node.host.endpoint(), "Org1MSP"}}});
      other.gossip->UpdateLedgerHeight(kChannel, index == 0 && sibling_waits ? node.block : node.height());
      other.gossip->UpdateChaincodes(kChannel, {{.name = "_lifecycle", .version = "1", .metadata = {}}});
    }
    node.RunFor(30s);
    ASSERT_TRUE(node.channel().is_held_for_private_data());
    EXPECT_STREQ(NameOf(node.channel().serving().state), sibling_waits ? "serving" : "connecting");
  }
}

TEST(LatePrivateData, AListenerThatIsRevokedWhileItWaitsGetsNothing) {
  LateDataNode node;
  const auto listener = node.Listen(node.block);
  const auto status = node.CommitStatus(node.ids[0], node.user);
  node.RunFor(1s);
  const std::string list =
      testnet::IssueRevocationList(node.own.ca.issuer, {node.user.serial}, node.network.config().not_before);
  node.Store(node.blocks.NextConfig(
      {{.group = {"Application", "Org1MSP"}, .key = "MSP", .value = testnet::MspValue(node.own, {list})}}));
  EXPECT_THAT(node.Range(), ::testing::Not(::testing::HasSubstr("rows"))) << "the revocation does not wait";
  node.Push();
  node.RunFor(1s);
  protos::DeliverResponse response;
  ASSERT_TRUE(response.ParseFromString(listener().messages.at(0)));
  EXPECT_EQ(response.status(), common::FORBIDDEN);
  EXPECT_EQ(status().status.value().code, base::StatusCode::kPermissionDenied);
}

TEST(LatePrivateData, NothingIsOmittedWhileThePeersOwnStoreLags) {
  LateDataNode node(1s);
  node.RunFor(2s);
  node.HoldValidation();
  node.ids = node.Store(node.blocks.Invoke({ServingNode::PrivateWrite("42"), ServingNode::PublicWrite()}));
  node.Push();
  node.RunFor(1s);
  node.private_disk.SetReadOnly(true);
  node.ReleaseValidation();
  const auto listener = node.Listen(node.height() - 1);
  const auto status = node.CommitStatus(node.ids[0], node.user);
  const std::string refusal = node.Range();
  EXPECT_TRUE(refusal.starts_with("a query of private data is refused: collection '")) << refusal;
  EXPECT_TRUE(refusal.contains("grapevine privatedata status")) << refusal;
  node.RunFor(20s);
  EXPECT_TRUE(node.HasAnswer(status));
  EXPECT_FALSE(node.HasAnswer(listener));
  node.private_disk.SetReadOnly(false);
  node.RunFor(2s);
  EXPECT_TRUE(node.HasValue(listener));
  EXPECT_EQ(node.Range(), "1 rows");
}

}  // namespace
}  // namespace grapevine::node
