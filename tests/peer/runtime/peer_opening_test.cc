// Ledgers that are opened while the peer runs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "peer_world.h"

namespace grapevine::runtime {
namespace {

using base::ErrorCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class PeerOpeningTest : public ::testing::Test {
 protected:
  PeerOpeningTest() {
    auto peer = world_.Start(world_.Options(0, 0, "first"));
    EXPECT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
    testnet::ChannelOptions options = world_.UnreachableChannel();
    options.name = "other";
    EXPECT_TRUE(world_.Join(*peer, testnet::BlockMaker(world_.network, options).genesis()));
  }

  // Nothing is open before the loop runs.
  std::unique_ptr<RealPeer> StartInBackground() {
    auto options = world_.Options(0, 0, "first");
    options.opens_in_background = true;
    return world_.Start(std::move(options));
  }
  void WaitUntilOpen(RealPeer& peer) {
    bool is_open = false;
    peer.WhenOpen([&] { is_open = true; });
    EXPECT_FALSE(is_open) << "never within the call";
    ASSERT_TRUE(world_.Await([&] { return is_open; }));
    EXPECT_THAT(peer.OpeningChannels(), IsEmpty());
  }
  base::Result<void> Leave(RealPeer& peer, const std::string& channel) {
    std::optional<base::Result<void>> outcome;
    peer.LeaveChannel(channel, [&](base::Result<void> left) { outcome = std::move(left); });
    EXPECT_FALSE(outcome) << "never within the call";
    EXPECT_TRUE(world_.Await([&] { return outcome.has_value(); }));
    return *outcome;
  }
  std::filesystem::path LedgerFolder() const { return world_.folder / "first/ledgersData/chains/chains/mychannel"; }

  test::PeerWorld world_;
};

TEST_F(PeerOpeningTest, TakesPartInEachChannelWhenItsLedgerIsOpen) {
  auto peer = StartInBackground();
  EXPECT_THAT(peer->Channels(), IsEmpty());
  EXPECT_THAT(peer->OpeningChannels(), ElementsAre("mychannel", "other"));
  const auto joined = world_.Join(*peer, world_.blocks.genesis());
  EXPECT_THAT(joined.error().message, HasSubstr("in channel 'mychannel' already"));
  WaitUntilOpen(*peer);
  EXPECT_THAT(peer->Channels(), ElementsAre("mychannel", "other"));
  world_.Offer(*peer, 1, world_.blocks.Next());
  EXPECT_TRUE(world_.Reaches(*peer, 2));
}

TEST_F(PeerOpeningTest, ADamagedLedgerStopsItsChannelOnly) {
  std::filesystem::remove_all(LedgerFolder());
  std::ofstream(LedgerFolder()) << "no folder";
  auto peer = StartInBackground();
  WaitUntilOpen(*peer);
  EXPECT_THAT(peer->Channels(), ElementsAre("other"));
  ASSERT_TRUE(peer->StoppedChannels().contains("mychannel"));
  EXPECT_THAT(peer->StoppedChannels().at("mychannel").message, HasSubstr("repair its ledger in"));
}

TEST_F(PeerOpeningTest, AChannelCanBeLeftAndJoinedAgainWhileItsLedgerIsOpened) {
  auto peer = StartInBackground();
  ASSERT_TRUE(peer->LeaveChannel("mychannel"));
  EXPECT_THAT(peer->OpeningChannels(), ElementsAre("other"));
  const auto joined = world_.Join(*peer, world_.blocks.genesis());
  EXPECT_TRUE(joined) << joined.error().message;
  WaitUntilOpen(*peer);
  EXPECT_THAT(peer->Channels(), ElementsAre("mychannel", "other"));
}

TEST_F(PeerOpeningTest, MayEndBeforeItsLedgersAreOpen) {
  StartInBackground().reset();
  auto peer = StartInBackground();
  WaitUntilOpen(*peer);
  EXPECT_THAT(peer->Channels(), ElementsAre("mychannel", "other"));
}

TEST_F(PeerOpeningTest, LeavesWithoutWaitingForTheDisk) {
  auto peer = StartInBackground();
  WaitUntilOpen(*peer);
  EXPECT_TRUE(Leave(*peer, "mychannel"));
  EXPECT_EQ(Leave(*peer, "mychannel").error().code, ErrorCode::kNotFound);
  peer.reset();
  peer = StartInBackground();
  EXPECT_THAT(peer->OpeningChannels(), ElementsAre("other"));
}

}  // namespace
}  // namespace grapevine::runtime
