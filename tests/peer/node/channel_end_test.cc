// A channel that is left, or whose node is replaced, ends every kind of open call, and then serves again.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/serving_node.h"
#include "services/relay_world.h"

namespace grapevine::node {
namespace {

// The parameter says whether the node is replaced. Otherwise the channel is left and joined again.
class ChannelEnd : public ::testing::TestWithParam<bool>, public ServingNode {
 protected:
  using Calls = std::map<std::string, Call>;

  ChannelEnd() {
    orderer_.is_silent = true;
    orderers.addresses = {orderer_.host().endpoint()};
    testnet::Results results;
    for (int i = 0; i < 300; ++i) results[testing::kChaincode].writes["key" + std::to_string(i)] = "value";
    Store(
        blocks.Invoke({{.chaincode = testing::kChaincode, .arguments = {"put"}, .results = testnet::Encode(results)}}));
    Rejoin();
    RunFor(1s);
  }

  void End() { GetParam() ? ReplaceNode() : Rejoin(); }
  const testnet::Member& client() const { return own.users[1]; }

  Call CallGateway(const std::string& method, const std::vector<std::string>& steps) {
    wire::FieldWriter request;
    request.Bytes(2, kChannel).Bytes(3, Proposal(testing::kChaincode, steps, client()));
    return Stream("/gateway.Gateway/" + method, request.Bytes(4, "Org1MSP").Take());
  }
  // Each of these has a chaincode running, with an open iterator.
  Calls Execute() {
    const std::vector<std::string> steps = {"scan", "pause", "pause", "scan"};
    return {{"proposal", Propose(testing::kChaincode, steps, client())},
            {"Evaluate", CallGateway("Evaluate", steps)},
            {"Endorse", CallGateway("Endorse", steps)}};
  }
  // These wait for ten blocks from this one on, for a commit, or for the orderer.
  Calls Listen(std::uint64_t block) {
    ::gateway::ChaincodeEventsRequest events;
    events.set_channel_id(kChannel);
    events.set_chaincode_id(testing::kChaincode);
    events.set_identity(client().SerializedIdentity().ToString());
    const std::string envelope = services::EnvelopeOf(client(), kChannel);
    Calls calls = {
        {"ChaincodeEvents", Stream("/gateway.Gateway/ChaincodeEvents", Signed(events.SerializeAsString(), client()))},
        {"CommitStatus", CommitStatus("never", client())},
        {"Submit", Stream("/gateway.Gateway/Submit",
                          wire::FieldWriter().Bytes(1, "id").Bytes(2, kChannel).Bytes(3, envelope).Take())},
        {services::kBroadcast, Stream(services::kBroadcast, envelope)}};
    for (const char* method : kDeliverMethods) calls[method] = Deliver(method, block, client(), 10);
    return calls;
  }
  // These wait while a stored configuration block is not validated.
  Calls Query() {
    discovery::Request request;
    request.mutable_authentication()->set_client_identity(client().SerializedIdentity().ToString());
    request.add_queries()->set_channel(kChannel);
    request.mutable_queries(0)->mutable_config_query();
    return {{"discovery", Unary("/discovery.Discovery/Discover", Signed(request.SerializeAsString(), client()))},
            {"cscc", Propose("cscc", {"GetConfigBlock", kChannel}, client())},
            {"_state", Propose("_state", {"Get", testing::kChaincode, "key1"}, client())}};
  }

  void ExpectServed() {
    RunFor(1s);
    Calls calls = Query();
    for (const char* method : kDeliverMethods) calls[method] = Deliver(method, height() - 1, client());
    const Call scan = Propose(testing::kChaincode, {"scan"}, client());
    RunFor(1s);
    for (const auto& [name, call] : calls) {
      // The status of a Deliver method is a message of 3 bytes.
      EXPECT_THAT(call().messages, ::testing::Contains(::testing::SizeIs(::testing::Gt(3)))) << name;
    }
    protos::ProposalResponse response;
    ASSERT_TRUE(response.ParseFromString(scan().messages.at(0)));
    EXPECT_EQ(response.response().payload(), "open") << response.response().message();
  }

  static constexpr std::array<const char*, 4> kDeliverMethods = {services::kBlocks, services::kFilteredBlocks,
                                                                 services::kPrivateBlocks, services::kOrderedBlocks};
  services::GivenOrderer orderer_{world.AddHost("orderer")};
};

TEST_P(ChannelEnd, EndsEveryCallThatWaits) {
  Calls calls = Execute();
  calls.merge(Listen(height()));
  RunFor(500ms);
  HoldValidation();
  Store(blocks.NextConfig({{.group = {"Orderer"}, .key = "BatchSize", .value = testnet::BatchSizeValue(20)}}));
  calls.merge(Query());
  RunFor(200ms);
  for (const auto& [name, call] : calls) ASSERT_FALSE(call().status) << name << ": " << call().status->message;

  End();
  RunFor(500ms);
  // The relay's envelope needs no channel any more, and waits for its orderer.
  const Call envelope = calls.extract(services::kBroadcast).mapped();
  for (const auto& [name, call] : calls) {
    const Reply reply = call();
    ASSERT_TRUE(reply.status) << name;
    if (!name.starts_with('/')) {
      EXPECT_FALSE(reply.status->ok()) << name;
    } else if (!GetParam()) {
      EXPECT_THAT(reply.messages, ::testing::Contains("\x08\x94\x03")) << name << " must say NOT_FOUND";
    }
  }
  ExpectServed();
  EXPECT_TRUE(RunUntil([&] { return envelope().status.has_value(); }));
}

// The end comes while the calls are being checked, and while jobs read for them.
TEST_P(ChannelEnd, EndsEveryCallThatHasJustBegun) {
  for (const int events : {20, 45, 70, 100, 150}) {
    SCOPED_TRACE(events);
    Calls calls = Execute();
    calls.merge(Listen(height() - 1));
    calls.merge(Query());
    for (int i = 0; i < events; ++i) ASSERT_TRUE(world.scheduler().Step());
    End();
    RunFor(3s);
    for (const char* name : {"proposal", "Evaluate", "Endorse", "discovery", "cscc", "_state"}) {
      EXPECT_TRUE(calls.at(name)().status) << name;
    }
    ExpectServed();
  }
}

INSTANTIATE_TEST_SUITE_P(Ways, ChannelEnd, ::testing::Bool(),
                         [](const auto& way) { return way.param ? "Replaced" : "Left"; });

TEST(LeftChannelChaincodes, OnlyTheLifecycleIsAdvertised) {
  ServingNode peer;
  const auto advertised = [&] {
    std::vector<std::string> names;
    if (auto* const found = peer.incarnation().gossip().FindChannel(kChannel)) {
      for (const wire::Chaincode& one : found->state_infos().own_chaincodes()) names.push_back(one.name);
    }
    return names;
  };
  ASSERT_TRUE(peer.RunUntil([&] { return advertised().size() > 1; }));
  ASSERT_THAT(advertised(), ::testing::ElementsAre(testing::kChaincode, "_lifecycle"));
  peer.incarnation().LeaveChannel(kChannel);
  peer.RunFor(1s);
  EXPECT_THAT(advertised(), ::testing::ElementsAre("_lifecycle"));
}

}  // namespace
}  // namespace grapevine::node
