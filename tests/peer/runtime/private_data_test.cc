// Private data between real peers: certificates, TLS and a database on the disk.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "peer_world.h"
#include "support/private_sets.h"

namespace grapevine::runtime {
namespace {

using test::kDeadline;
using testing::DigestOf;
using testing::PrivateSet;
using testing::PushOf;

class PrivateDataTest : public ::testing::Test {
 protected:
  static comm::RemotePeer Remote(const RealPeer& peer) {
    return {.endpoint = peer.endpoint(), .pki_id = peer.pki_id()};
  }

  base::Result<void> Push(RealPeer& from, const RealPeer& to, wire::PrivateDataMessage push) {
    std::optional<std::vector<comm::AckResult>> results;
    const auto sent = from.node()->gossip().comm().SendWithAck(
        wire::NewMessage(std::move(push), "mychannel"), kDeadline, 1, {Remote(to)},
        [&](std::vector<comm::AckResult> outcome) { results = std::move(outcome); });
    EXPECT_TRUE(world_.Await([&] { return results.has_value(); }));
    return results->at(0).outcome;
  }
  std::vector<std::string> Ask(RealPeer& from, const RealPeer& to, const std::string& tx_id) {
    std::optional<std::vector<std::string>> sets;
    auto answers = from.node()->gossip().AcceptUnvalidated("answers", [](const comm::ReceivedMessage& received) {
      return received.message().As<wire::PrivateDataResponse>() != nullptr;
    });
    answers.ReceiveAll([&](const comm::ReceivedMessagePtr& answer) {
      sets.emplace();
      for (const auto& element : answer->message().As<wire::PrivateDataResponse>()->elements) {
        for (const base::Bytes& rwset : element.rwsets) sets->push_back(rwset.ToString());
      }
    });
    from.node()->gossip().Send(wire::NewMessage(wire::PrivateDataRequest{{DigestOf(tx_id)}}, "mychannel"),
                               {Remote(to)});
    EXPECT_TRUE(world_.Await([&] { return sets.has_value(); }));
    return *sets;
  }
  // Of a collection that the channel may have defined since the keeper's last block.
  static wire::PrivateDataMessage NewestPush(const RealPeer& keeper) {
    wire::PrivateDataMessage push = PushOf("tx", "42", {keeper.configuration().organization});
    push.simulation_height = 2;
    return push;
  }
  bool HasStore() const { return std::filesystem::exists(world_.folder / "keeper/grapevine/private_data"); }

  test::PeerWorld world_;
};

TEST_F(PrivateDataTest, IsKeptOverARestartAndGivenToMembersOnly) {
  auto keeper = world_.Start(world_.Options(0, 0, "keeper"));
  auto member = world_.Start(world_.Options(0, 1, "member"));
  auto stranger = world_.Start(world_.Options(1, 0, "stranger"));
  for (RealPeer* peer : {keeper.get(), member.get(), stranger.get()}) {
    ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  }
  EXPECT_EQ(Ask(*member, *keeper, "tx"), std::vector<std::string>());
  EXPECT_FALSE(HasStore());  // nothing to keep yet

  const auto stored = Push(*stranger, *keeper, NewestPush(*keeper));
  ASSERT_TRUE(stored) << stored.error().message;
  EXPECT_TRUE(HasStore());
  keeper.reset();
  keeper = world_.Start(world_.Options(0, 0, "keeper"));
  EXPECT_EQ(Ask(*member, *keeper, "tx"), std::vector<std::string>{PrivateSet("42")});
  EXPECT_EQ(Ask(*stranger, *keeper, "tx"), std::vector<std::string>());
}

// The peer has opened nothing before the loop runs.
TEST_F(PrivateDataTest, APushIsKeptWhileTheStoreIsBeingOpened) {
  auto member = world_.Start(world_.Options(0, 1, "member"));
  auto keeper = world_.Start(world_.Options(0, 0, "keeper"));
  for (RealPeer* peer : {keeper.get(), member.get()}) ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  ASSERT_TRUE(Push(*member, *keeper, NewestPush(*keeper)));
  keeper.reset();
  auto options = world_.Options(0, 0, "keeper");
  options.opens_in_background = true;
  keeper = world_.Start(std::move(options));
  ASSERT_TRUE(world_.Await([&] { return !keeper->Channels().empty(); }));
  wire::PrivateDataMessage push = NewestPush(*keeper);
  push.tx_id = "another";
  const auto stored = Push(*member, *keeper, push);
  EXPECT_TRUE(stored) << stored.error().message;
  EXPECT_EQ(Ask(*member, *keeper, "tx"), std::vector<std::string>{PrivateSet("42")});
  EXPECT_EQ(Ask(*member, *keeper, "another"), std::vector<std::string>{PrivateSet("42")});
}

TEST_F(PrivateDataTest, OfACollectionThatDoesNotExistIsRefused) {
  auto keeper = world_.Start(world_.Options(0, 0, "keeper"));
  auto member = world_.Start(world_.Options(0, 1, "member"));
  for (RealPeer* peer : {keeper.get(), member.get()}) ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  node::Channel* channel = keeper->FindChannel("mychannel");
  ASSERT_TRUE(world_.AdvanceUntil([&] { return channel->committer()->height() == 1; }));
  for (int round = 0; round < 2; ++round) {
    const auto stored = Push(*member, *keeper, PushOf("tx", "42", {keeper->configuration().organization}));
    ASSERT_FALSE(stored);
    EXPECT_THAT(stored.error().message,
                ::testing::HasSubstr("channel mychannel has no collection 'prices' of chaincode 'marbles'"));
    EXPECT_TRUE(Push(*member, *keeper, NewestPush(*keeper)));
  }
}

// With its names and configuration it fills what Fabric's peers send at most.
TEST_F(PrivateDataTest, ASetMayBeAsLargeAsAMessage) {
  constexpr std::size_t kMaxMessageBytes = 100UL << 20;
  auto keeper = world_.Start(world_.Options(0, 0, "keeper"));
  auto member = world_.Start(world_.Options(0, 1, "member"));
  for (RealPeer* peer : {keeper.get(), member.get()}) ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  const std::string rwset = PrivateSet(std::string(kMaxMessageBytes - 1000, 'x'));
  wire::PrivateDataMessage push = NewestPush(*keeper);
  push.rwset = base::Bytes(rwset);
  const auto stored = Push(*member, *keeper, push);
  ASSERT_TRUE(stored) << stored.error().message;
  EXPECT_TRUE(Ask(*member, *keeper, "tx") == std::vector<std::string>{rwset});
}

TEST_F(PrivateDataTest, ADamagedStoreIsRepairedNotThrownAway) {
  auto keeper = world_.Start(world_.Options(0, 0, "keeper"));
  auto member = world_.Start(world_.Options(0, 1, "member"));
  for (RealPeer* peer : {keeper.get(), member.get()}) ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  ASSERT_TRUE(Push(*member, *keeper, NewestPush(*keeper)));
  keeper.reset();
  std::filesystem::resize_file(world_.folder / "keeper/grapevine/private_data/CURRENT", 3);
  world_.log.lines.clear();
  keeper = world_.Start(world_.Options(0, 0, "keeper"));
  EXPECT_THAT(world_.log.lines, ::testing::Contains(::testing::HasSubstr("private data was repaired")));
  EXPECT_EQ(Ask(*member, *keeper, "tx"), std::vector<std::string>{PrivateSet("42")});
}

}  // namespace
}  // namespace grapevine::runtime
