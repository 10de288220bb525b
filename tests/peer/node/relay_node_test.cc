// A node that other peers take for an orderer: from joining a channel to leaving it, and while its own orderer is away.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/channels/channel_table.h"
#include "node/incarnation.h"
#include "services/relay_world.h"
#include "simulation/orderer_dialer.h"
#include "simulation/simulated_crypto.h"
#include "simulation/simulated_disk.h"
#include "simulation/world.h"
#include "support/scripted_crypto.h"
#include "testnet/block_maker.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;

constexpr char kRelayed[] = "/orderer.AtomicBroadcast/Deliver";

// Takes every request and never has a block.
class QuietOrderer {
 public:
  explicit QuietOrderer(simulation::Host& host)
      : serving_(host.server().ServeStream(kRelayed, [this](std::unique_ptr<base::Stream> stream) {
          streams_.push_back(std::make_unique<services::Listener>(std::move(stream), 0));
        })) {}

 private:
  std::vector<std::unique_ptr<services::Listener>> streams_;
  base::Handle serving_;
};

class RelayNodeTest : public ::testing::Test {
 protected:
  RelayNodeTest() {
    authority_.SetReaders("mychannel", {"Org1MSP"});
    trusting_crypto_.validate_block = [](const base::Bytes&) { return base::Result<void>(); };
    orderer_ = std::make_unique<QuietOrderer>(orderer_host_);
    std::vector<base::Handle> commits;
    commits.push_back(ledger_->Commit(base::Bytes(blocks_.genesis()), [](const auto&) {}));
    for (int i = 0; i < 2; ++i) commits.push_back(ledger_->Commit(base::Bytes(blocks_.Next()), [](const auto&) {}));
    EXPECT_TRUE(world_.scheduler().RunUntil([&] { return ledger_->height() == 3; }, 1min));
    NodeConfig config;
    config.gossip.membership.endpoint = host_.endpoint();
    config.channel.election.org_leader = true;
    node_ = std::make_unique<Incarnation>(host_.environment(), channels_, host_.server(),
                                          NodeSetup{.transport = host_.transport(),
                                                    .orderers = dialer_,
                                                    .crypto = trusting_crypto_,
                                                    .identity = identity_,
                                                    .config = config,
                                                    .relay = OrdererServicesConfig()});
    node_->Start();
  }

  // What a configuration block means, with the orderer where it is now.
  base::Result<AppliedConfiguration> Apply(const base::Bytes& block) {
    auto config = msp::ChannelConfig::FromBlock(block).value();
    AppliedConfiguration applied{
        .join = {.sequence = config->sequence(), .organizations = {"Org1MSP"}, .anchor_peers = {}},
        .orderers = {},
        .config = std::move(config)};
    applied.orderers.addresses = {orderer_endpoint_};
    return applied;
  }
  void Join() {
    ASSERT_TRUE(node_->JoinChannel({.name = "mychannel",
                                    .ledger = *ledger_,
                                    .configuration = Apply(ledger_->config_block()->block).value(),
                                    .apply = [this](const base::Bytes& block) { return Apply(block); },
                                    .committed = {}}));
  }
  void Commit(const std::string& block) {
    const std::uint64_t height = ledger_->height();
    channels_.Find("mychannel")
        ->blocks()
        .Offer(height, base::Bytes(block), ledger::BlockOrigin::kOrderer, [](const base::Result<void>&) {})
        .Detach();
    ASSERT_TRUE(world_.scheduler().RunUntil([&] { return ledger_->height() > height; }, 1s));
  }
  base::Connection& Peer() {
    if (connection_ == nullptr) {
      const base::Handle dial = peer_host_.transport().Dial(
          host_.endpoint(), 3s,
          [&](base::Result<std::unique_ptr<base::Connection>> made) { connection_ = std::move(made.value()); });
      EXPECT_TRUE(world_.scheduler().RunUntil([&] { return connection_ != nullptr; }, 3s));
    }
    return *connection_;
  }
  std::unique_ptr<services::Listener> Follow() { return Follow(network_.peer(0, 0)); }
  std::unique_ptr<services::Listener> Follow(const testnet::Member& peer) {
    auto listener = std::make_unique<services::Listener>(Peer().Open(kRelayed, {}));
    const auto ask = delivery::From(delivery::Specified(1), delivery::Specified(~std::uint64_t{0}));
    listener->stream().Send(
        services::SignedRequest(delivery::SeekPayload(ask, peer.SerializedIdentity(), host_.executor().WallNow(),
                                                      connection_->peer().local_certificate),
                                peer));
    world_.scheduler().RunFor(1s);
    return listener;
  }

  const testnet::Network network_{{}};
  testnet::BlockMaker blocks_{network_, testnet::LoopbackChannel(network_, 17050)};
  simulation::World world_{1};
  simulation::Authority authority_{1};
  simulation::Host& host_ = world_.AddHost("node");
  simulation::Host& orderer_host_ = world_.AddHost("orderer");
  simulation::Host& peer_host_ = world_.AddHost("peer");
  base::Bytes identity_ = authority_.Issue("Org1MSP", "node");
  simulation::SimulatedCrypto crypto_{host_.environment(), authority_, identity_};
  testing::ScriptedCrypto trusting_crypto_{crypto_};  // takes the blocks of the other world's orderers
  base::Endpoint orderer_endpoint_ = orderer_host_.endpoint();
  simulation::OrdererDialer dialer_{host_};
  simulation::SimulatedDisk disk_;
  std::unique_ptr<base::KeyValueIndex> index_ = disk_.OpenIndex("index").value();
  std::unique_ptr<ledger::Ledger> ledger_ =
      ledger::Ledger::Open(host_.environment(), disk_, *index_, {"chain", "mychannel", {}, {}}).value();
  ChannelTable channels_{host_.environment(), nullptr};
  std::unique_ptr<QuietOrderer> orderer_;
  std::unique_ptr<Incarnation> node_;
  std::unique_ptr<base::Connection> connection_;
};

TEST_F(RelayNodeTest, ServesWhileItIsInAChannel) {
  EXPECT_THAT(Follow()->heard(), ElementsAre("end UNIMPLEMENTED"));
  Join();
  const auto listener = Follow();
  EXPECT_THAT(listener->heard(), ElementsAre("block 1", "block 2"));
  node_->LeaveChannel("mychannel");
  world_.scheduler().RunFor(1min);
  EXPECT_THAT(listener->heard(), ElementsAre("block 1", "block 2", "NOT_FOUND", "end OK"));
  EXPECT_THAT(Follow()->heard(), ElementsAre("end UNIMPLEMENTED"));
}

TEST_F(RelayNodeTest, SendsPeersAwayWhileItsOrdererIsGone) {
  Join();
  const auto listener = Follow();
  world_.scheduler().RunFor(10min);
  EXPECT_THAT(listener->heard(), ElementsAre("block 1", "block 2"));
  orderer_.reset();
  orderer_host_.Crash(simulation::CrashKind::kProcess);
  world_.scheduler().RunFor(25s);
  EXPECT_THAT(listener->heard(), ElementsAre("block 1", "block 2"));
  world_.scheduler().RunFor(10s);
  EXPECT_THAT(listener->heard(), ElementsAre("block 1", "block 2", "SERVICE_UNAVAILABLE", "end OK"));
  EXPECT_THAT(Follow()->heard(), ElementsAre("SERVICE_UNAVAILABLE", "end OK"));

  orderer_host_.Restart();
  orderer_ = std::make_unique<QuietOrderer>(orderer_host_);
  EXPECT_TRUE(world_.scheduler().RunUntil([&] { return channels_.Find("mychannel")->is_supplied(); }, 20s));
  EXPECT_THAT(Follow()->heard(), ElementsAre("block 1", "block 2"));
}

// Who may read, and where the orderers are; the second time, too.
TEST_F(RelayNodeTest, FollowsTheConfigurationOfItsChannel) {
  simulation::Host& other_host = world_.AddHost("another orderer");
  services::GivenOrderer first(orderer_host_);
  services::GivenOrderer other(other_host);
  const auto submit = [&] {
    services::Sender sender(Peer().Open(services::kBroadcast, {}));
    sender.stream().Send(base::Bytes(services::EnvelopeOf(network_.organizations()[0].users[1], "mychannel")));
    world_.scheduler().RunFor(1s);
    EXPECT_THAT(sender.heard(), ElementsAre("SUCCESS"));
  };
  Join();
  const auto listener = Follow();
  submit();
  EXPECT_EQ(first.envelopes.size(), 1U);

  const testnet::Organization& organization = network_.organizations()[0];
  const std::string list = testnet::IssueRevocationList(organization.ca.issuer, {network_.peer(0, 0).serial},
                                                        network_.config().not_before + 24h);
  orderer_endpoint_ = other_host.endpoint();
  Commit(blocks_.NextConfig({{{"Application", "Org1MSP"}, "MSP", testnet::MspValue(organization, {list})}}));
  world_.scheduler().RunFor(1s);
  EXPECT_THAT(listener->heard(), ElementsAre("block 1", "block 2", "FORBIDDEN", "end OK"));
  EXPECT_THAT(Follow()->heard(), ElementsAre("FORBIDDEN", "end OK"));
  EXPECT_THAT(Follow(network_.peer(0, 1))->heard(), ElementsAre("block 1", "block 2", "block 3"));
  submit();
  EXPECT_EQ(first.envelopes.size(), 1U);
  EXPECT_EQ(other.envelopes.size(), 1U);

  orderer_endpoint_ = orderer_host_.endpoint();
  Commit(blocks_.NextConfig({{{"Application", "Org1MSP"}, "MSP", testnet::MspValue(organization)}}));
  EXPECT_THAT(Follow()->heard(), ElementsAre("block 1", "block 2", "block 3", "block 4"));
  submit();
  EXPECT_EQ(first.envelopes.size(), 2U);
}

TEST_F(RelayNodeTest, DoesNotOrderAStoredTransactionAgain) {
  services::GivenOrderer orderer(orderer_host_);
  Join();
  const std::string block = blocks_.Next();
  const auto submit = [&](const std::string& envelope) {
    services::Sender sender(Peer().Open(services::kBroadcast, {}));
    sender.stream().Send(base::Bytes(envelope));
    world_.scheduler().RunFor(1s);
    return sender.heard().at(0);
  };
  std::string transaction(msp::ParseBlock(block)->transactions.front());
  EXPECT_EQ(submit(transaction), "SUCCESS");
  EXPECT_EQ(orderer.envelopes.size(), 1U);
  Commit(block);
  EXPECT_EQ(submit(transaction), "SUCCESS");
  transaction.back() ^= 1;
  EXPECT_THAT(submit(transaction), ::testing::StartsWith("FORBIDDEN"));
  EXPECT_EQ(orderer.envelopes.size(), 1U);
}

TEST_F(RelayNodeTest, ServesOnWhenItComesBackAtOnce) {
  Join();
  node_->LeaveChannel("mychannel");
  Join();
  world_.scheduler().RunFor(1min);
  EXPECT_THAT(Follow()->heard(), ElementsAre("block 1", "block 2"));
  node_->LeaveChannel("mychannel");
  world_.scheduler().RunFor(1min);
  EXPECT_THAT(Follow()->heard(), ElementsAre("end UNIMPLEMENTED"));
}

// What it cannot store it cannot give for long.
TEST_F(RelayNodeTest, SendsPeersAwayWhileItsDiskIsFull) {
  Join();
  disk_.SetCapacity(0);
  channels_.Find("mychannel")
      ->blocks()
      .Offer(3, base::Bytes(blocks_.Next()), ledger::BlockOrigin::kOrderer, [](const base::Result<void>&) {})
      .Detach();
  EXPECT_TRUE(world_.scheduler().RunUntil([&] { return !channels_.Find("mychannel")->is_supplied(); }, 1min));
  EXPECT_THAT(Follow()->heard(), ElementsAre("SERVICE_UNAVAILABLE", "end OK"));
  disk_.SetCapacity(std::uint64_t{1} << 30);
  EXPECT_TRUE(world_.scheduler().RunUntil([&] { return channels_.Find("mychannel")->is_supplied(); }, 1min));
  EXPECT_THAT(Follow()->heard(), ElementsAre("block 1", "block 2", "block 3"));
}

TEST_F(RelayNodeTest, SaysThatItStops) {
  Join();
  const auto listener = Follow();
  node_->StopServices();
  node_->StopGossip();
  world_.scheduler().RunFor(1s);
  EXPECT_THAT(listener->heard(), ElementsAre("block 1", "block 2", "SERVICE_UNAVAILABLE", "end OK"));
}

}  // namespace
}  // namespace grapevine::node
