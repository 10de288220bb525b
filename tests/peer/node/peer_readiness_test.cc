// When a peer with several channels is ready, and when it sends its clients elsewhere.
#include "node/serving/peer_readiness.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

#include "node/peer_core.h"
#include "node/serving/chain_heights.h"
#include "node/serving_node.h"
#include "simulation/model_orderer.h"
#include "simulation/server_control.h"
#include "simulation/simulated_crypto.h"

namespace grapevine::node {
namespace {

class ReadyPeerTest : public ::testing::Test {
 protected:
  struct StoredChannel {
    StoredChannel(ReadyPeerTest& test, const std::string& name)
        : blocks(test.network_,
                 [&] {
                   auto described = testnet::LoopbackChannel(test.network_, 17050);
                   described.name = name;
                   return described;
                 }()),
          ledger(ledger::Ledger::Open(test.host_.environment(), disk, *index, {"chain", name, {}, {}}).value()) {}

    testnet::BlockMaker blocks;
    simulation::SimulatedDisk disk;
    simulation::SimulatedStateFolder state{disk, "state"};
    std::unique_ptr<base::KeyValueIndex> index = disk.OpenIndex("index").value();
    std::unique_ptr<ledger::Ledger> ledger;
  };

  // The test owns the ledgers, and joins their channels itself.
  struct NoStoredChannels final : ChannelHost {
    base::Result<Inventory> ListChannels() override { return {}; }
    std::string LedgerFolder(const std::string&) const override { return {}; }
    base::Result<node::StoredChannel> OpenLedger(const std::string&, ledger::ChainStart,
                                                 const ledger::StopAsked&) override {
      return Unused();
    }
    base::Result<std::string> ReadName(const base::Bytes&, Relatives) override { return Unused(); }
    base::Result<msp::ChannelConfigPtr> Trust(const std::string&, const node::StoredChannel&, Relatives,
                                              msp::MspMessageCrypto*) override {
      return Unused();
    }
    base::Result<msp::ChannelConfigPtr> Trust(const std::string&, const base::Bytes&, Relatives,
                                              msp::MspMessageCrypto*) override {
      return Unused();
    }
    AppliedConfiguration Describe(const std::string&, const msp::ChannelConfigPtr&,
                                  const std::vector<delivery::OrdererAddress>&) override {
      return {};
    }
    base::Result<void> Attach(Incarnation&, ChannelSetup) override { return Unused(); }
    void Detach(const std::string&, const std::shared_ptr<ledger::Ledger>&) override {}
    static std::unexpected<base::Error> Unused() { return base::Fail(base::ErrorCode::kInvalid, "not in this test"); }
  };

  ReadyPeerTest() {
    EXPECT_TRUE(peer_.OpenChannels(std::make_shared<NoStoredChannels>(), /*in_background=*/false));
    StartNode();
    Join("a");
  }
  void StartNode() {
    NodeConfig config;
    config.gossip.membership.endpoint = config.listing.endpoint = host_.endpoint();
    peer_
        .CreateNode({.transport = host_.transport(),
                     .orderers = dialer_,
                     .crypto = crypto_,
                     .identity = identity_,
                     .config = config})
        .Start();
  }
  void Join(const std::string& name, const delivery::OrdererSources& orderers = {}) {
    StoredChannel& stored = channels_.try_emplace(name, *this, name).first->second;
    if (stored.ledger->height() == 0) Store(name, stored.blocks.genesis());
    const channel::JoinMessage join{.organizations = {"Org1MSP"}, .anchor_peers = {}};
    ASSERT_TRUE(peer_.node()->JoinChannel({.name = name,
                                           .ledger = *stored.ledger,
                                           .configuration = {.join = join, .orderers = orderers},
                                           .apply = {},
                                           .committed = {},
                                           .state = &stored.state}));
  }
  void Store(const std::string& name, const std::string& block) {
    const base::Handle commit = channels_.at(name).ledger->Commit(base::Bytes(block), [](const auto&) {});
    world_.scheduler().RunFor(100ms);
  }
  committer::Committer& CommitterOf(const std::string& name) { return *peer_.channels().Find(name)->committer(); }
  std::string StateOf(const std::string& name) { return NameOf(peer_.channels().Find(name)->serving().state); }
  bool IsReadyAfter(base::Duration time) {
    world_.scheduler().RunFor(time);
    return peer_.readiness()->Check().empty();
  }
  // Returns whether a new connection still takes calls after ten seconds.
  bool KeepsClient() {
    std::unique_ptr<base::Connection> connection;
    const base::Handle dial =
        client_.transport().Dial(host_.endpoint(), 3s, [&](auto made) { connection = std::move(made.value()); });
    world_.scheduler().RunFor(10s);
    bool is_answered = false;
    const base::Handle call =
        connection->Unary("/grpc.health.v1.Health/Check", {}, {},
                          [&](const base::UnaryResult& result) { is_answered = result.status.ok(); });
    world_.scheduler().RunFor(1s);
    return is_answered;
  }

  const testnet::Network network_{{.organizations = 1}};
  simulation::World world_{1};
  simulation::Host& host_ = world_.AddHost("peer");
  simulation::Host& client_ = world_.AddHost("client");
  simulation::Authority authority_{1};
  const base::Bytes identity_ = authority_.Issue("Org1MSP", "peer");
  simulation::SimulatedCrypto crypto_{host_.environment(), authority_, identity_};
  simulation::OrdererDialer dialer_{host_};
  simulation::SimulatedServerControl control_{world_.network(), host_};
  std::map<std::string, StoredChannel> channels_;
  const config::Configuration configuration_{};
  HostCondition condition_;
  PeerCore peer_{host_.environment(), configuration_};
  base::Handle listening_ =
      peer_.Listen({.server = host_.server(), .control = control_, .add_condition = [this](HostCondition& all) {
                      const auto stores = std::exchange(all, condition_).faults;
                      all.faults.insert(all.faults.end(), stores.begin(), stores.end());
                    }});
};

TEST_F(ReadyPeerTest, AStartWaitsForAllChannelsWithoutAFaultAndThenOneSuffices) {
  condition_ = {.stopped = {{"c", "paused"}}, .opening = {"b"}};
  EXPECT_FALSE(IsReadyAfter(1min));
  condition_.opening.clear();
  Join("b");
  EXPECT_FALSE(IsReadyAfter(1s));
  EXPECT_TRUE(IsReadyAfter(1min));
  Join("d");
  CommitterOf("a").SetDispute("others differ", 0);
  EXPECT_TRUE(IsReadyAfter(1s));
  CommitterOf("b").SetDispute("others differ", 0);
  EXPECT_FALSE(IsReadyAfter(1s));
}

TEST_F(ReadyPeerTest, OnlyALedgerThatHasServedStartsWithoutOrderers) {
  simulation::Host& orderer_host = world_.AddHost("orderer");
  simulation::OrderedChain chain(authority_, "b");
  delivery::OrdererSources orderers;
  orderers.addresses = {orderer_host.endpoint()};
  const auto rejoin = [&] {
    peer_.node()->LeaveChannel("b");
    world_.scheduler().RunFor(2s);
    Join("b", orderers);
  };
  Join("b", orderers);
  Store("b", channels_.at("b").blocks.Next({.value_bytes = 1}));
  rejoin();
  EXPECT_TRUE(IsReadyAfter(1min)) << "the other channel does not wait for ever";
  EXPECT_EQ(StateOf("b"), "connecting");
  std::optional<simulation::ModelOrderer> orderer(std::in_place, orderer_host, chain);
  world_.scheduler().RunFor(15s);
  EXPECT_EQ(StateOf("b"), "serving");
  orderer.reset();
  rejoin();
  world_.scheduler().RunFor(15s);
  EXPECT_EQ(StateOf("b"), "serving");
}

TEST_F(ReadyPeerTest, APeerIsReadyOnlyWhileTheConfigurationAdmitsIt) {
  authority_.SetReaders("a", {"Org2MSP"});
  EXPECT_FALSE(IsReadyAfter(1min));
  EXPECT_THAT(peer_.node()->listing_obstacle(), ::testing::HasSubstr("does not admit this peer"));
  authority_.SetReaders("a", {"Org1MSP"});
  EXPECT_TRUE(IsReadyAfter(3s));
}

TEST(StoppedValidation, OtherPeersAreToldTheStoredHeight) {
  ServingNode node;
  testnet::Invocation definition = testnet::CommitDefinition("custom", {"Org1MSP"}, {});
  definition.results.replace(definition.results.find("vscc"), 4, "mine");  // The peer lacks this validation plugin.
  node.Store(node.blocks.Invoke({definition}));
  testnet::Invocation call = ServingNode::PublicWrite();
  call.chaincode = "custom";
  node.Store(node.blocks.Invoke({call}));
  channel::GossipService& sibling = node.AddPeer(node.own, node.own.nodes[1]).gossip.value();
  sibling.JoinChannel(kChannel, {.organizations = {"Org1MSP"}, .anchor_peers = {{node.host.endpoint(), "Org1MSP"}}});
  node.RunFor(15s);
  ASSERT_EQ(node.channel().committer()->work_state(), committer::CommitterState::kStopped);
  EXPECT_EQ(FindPeerHeights(sibling, kChannel).sibling, node.height());
}

TEST(RevokedPeer, StopsServingAtTheConfigurationBlockThatRevokesItsOwnCertificate) {
  ServingNode node;
  const ServingStatus& serving = node.channel().serving();
  ASSERT_TRUE(node.RunUntil([&] { return serving.state == ServingState::kServing; })) << serving.reason;
  const auto revoke = [&](const testnet::Member& member) {
    const std::string list =
        testnet::IssueRevocationList(node.own.ca.issuer, {member.serial}, node.network.config().not_before);
    node.Store(node.blocks.NextConfig(
        {{.group = {"Application", "Org1MSP"}, .key = "MSP", .value = testnet::MspValue(node.own, {list})}}));
    node.RunFor(3s);
  };
  revoke(node.own.users[1]);
  EXPECT_EQ(serving.state, ServingState::kServing);
  revoke(node.own.nodes[0]);
  EXPECT_EQ(serving.state, ServingState::kStalled);
  EXPECT_THAT(serving.reason, ::testing::HasSubstr("configuration 2 does not admit this peer"));
}

TEST_F(ReadyPeerTest, AChannelThatIsJoinedAgainRepeatsTheWaitsOfAStart) {
  ASSERT_TRUE(IsReadyAfter(1min));
  peer_.node()->LeaveChannel("a");
  ASSERT_FALSE(IsReadyAfter(2s));
  Join("a");
  EXPECT_FALSE(IsReadyAfter(3s));
  EXPECT_TRUE(IsReadyAfter(1min));
}

TEST_F(ReadyPeerTest, LoadMakesNoPeerUnready) {
  ASSERT_TRUE(IsReadyAfter(1min));
  CommitterOf("a").HoldAt(1);
  for (int i = 0; i < 25; ++i) Store("a", channels_.at("a").blocks.Next({.value_bytes = 1}));
  CommitterOf("a").HeightChanged();
  EXPECT_TRUE(IsReadyAfter(1min));
  EXPECT_TRUE(KeepsClient());
}

TEST_F(ReadyPeerTest, AFailingDiskCountsForAQuietChannelToo) {
  Join("quiet");
  ASSERT_TRUE(IsReadyAfter(1min));
  StoredChannel& busy = channels_.at("a");
  busy.disk.SetReadOnly(true);
  const base::Handle storing =
      busy.ledger->Store(base::Bytes(busy.blocks.Next({.value_bytes = 1})), [](const auto&...) {});
  EXPECT_FALSE(IsReadyAfter(2s));
  EXPECT_EQ(StateOf("quiet"), "peerFault");
  busy.disk.SetReadOnly(false);
  EXPECT_TRUE(IsReadyAfter(1min));
}

TEST_F(ReadyPeerTest, ClientsAreSentElsewhereForAsLongAsAFaultLasts) {
  ASSERT_TRUE(IsReadyAfter(1min));
  condition_.faults = {{.component = "certificate", .reason = "expired"}};
  EXPECT_FALSE(KeepsClient());
  EXPECT_FALSE(KeepsClient());
  EXPECT_EQ(peer_.node()->listing_obstacle(), "channel a: expired");
  condition_.faults.clear();
  EXPECT_TRUE(KeepsClient());
}

TEST_F(ReadyPeerTest, ClientsStayWhileTheirCallsAreHeld) {
  ASSERT_TRUE(IsReadyAfter(1min));
  peer_.gate().Close({}, [] {});
  condition_.faults = {{.component = "store", .reason = "it is being opened"}};
  EXPECT_TRUE(KeepsClient());
  peer_.gate().Open();
  EXPECT_FALSE(KeepsClient());
}

TEST_F(ReadyPeerTest, EachDiskErrorOfThePrivateStoreStartsACheckAndLastsUntilAWriteSucceeds) {
  base::Result<void> written;
  int checks = 0;
  peer_.SuperviseStores(
      {.probe_index = {}, .probe_private_data = [&] { return written; }, .check_private_data = [&] { ++checks; }});
  ASSERT_TRUE(IsReadyAfter(1min));
  for (const int round : {1, 2}) {
    written = base::Fail(base::ErrorCode::kIo, "the disk is full");
    peer_.stores()->Handle({.store = StoreKind::kPrivateData, .channel = {}, .error = written.error()});
    EXPECT_FALSE(IsReadyAfter(5s));
    EXPECT_EQ(checks, round);
    written = {};
    EXPECT_TRUE(IsReadyAfter(5s));
  }
}

TEST_F(ReadyPeerTest, ARenewedIdentityDoesNotRepeatTheWaitsOfAStart) {
  ASSERT_TRUE(IsReadyAfter(1min));
  peer_.DestroyNode();
  StartNode();
  Join("a");
  EXPECT_TRUE(IsReadyAfter(1s));
}

}  // namespace
}  // namespace grapevine::node
