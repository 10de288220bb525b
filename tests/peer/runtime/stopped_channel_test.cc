// A channel that a peer cannot take part in keeps none of the others from running, and is reported.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "peer_world.h"
#include "runtime/operations_peer.h"

namespace grapevine::runtime {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class StoppedChannelTest : public ::testing::Test {
 protected:
  StoppedChannelTest() {
    testnet::ChannelOptions options = world_.UnreachableChannel();
    options.name = "other";
    other_.emplace(world_.network, options);
  }

  // In both channels.
  std::unique_ptr<RealPeer> StartInBoth() {
    auto peer = StartFirst();
    EXPECT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
    EXPECT_TRUE(world_.Join(*peer, other_->genesis()));
    return peer;
  }
  std::unique_ptr<RealPeer> StartFirst() { return world_.Start(world_.Options(0, 0, "first")); }

  // What no version of this program knows: common.Capabilities with "V9_0".
  std::string Unknown() {
    using namespace std::string_literals;
    return world_.blocks.NextConfig({{{}, "Capabilities", "\n\x08\n\x04V9_0\x12\x00"s}});
  }
  void ExpectStopped(RealPeer& peer, const ::testing::Matcher<std::string>& reason) {
    EXPECT_THAT(peer.Channels(), ElementsAre("other"));
    ASSERT_TRUE(peer.StoppedChannels().contains("mychannel"));
    EXPECT_THAT(peer.StoppedChannels().at("mychannel").message, reason);
    EXPECT_EQ(peer.FindLedger("mychannel"), nullptr);
    EXPECT_EQ(peer.FindConfig("mychannel"), nullptr);
    EXPECT_EQ(peer.FindChannel("mychannel"), nullptr);
    EXPECT_EQ(Metric(peer), 1);
    const auto health = CheckHealth(peer);
    ASSERT_EQ(health.size(), 1U);
    EXPECT_EQ(health[0].component, "channel");
    EXPECT_THAT(health[0].reason, AllOf(HasSubstr("channel mychannel is stopped"), reason));
  }
  static std::int64_t Metric(RealPeer& peer) {
    return peer.metrics().GetGauge("grapevine_channel_stopped", "", {{"channel", "mychannel"}}).value();
  }
  std::filesystem::path LedgerFolder() const { return world_.folder / "first/ledgersData/chains/chains/mychannel"; }

  test::PeerWorld world_;
  std::optional<testnet::BlockMaker> other_;
};

TEST_F(StoppedChannelTest, AConfigurationThatIsNotUnderstoodStopsItsChannelOnly) {
  const auto reason = AllOf(HasSubstr("capability 'V9_0' is not known here"), HasSubstr("upgrade grapevine"));
  auto peer = StartInBoth();
  world_.Offer(*peer, 1, Unknown());
  ASSERT_TRUE(world_.AdvanceUntil([&] { return !peer->StoppedChannels().empty(); }));
  ExpectStopped(*peer, reason);
  EXPECT_FALSE(world_.Join(*peer, world_.blocks.genesis())) << "the ledger has the newer configuration";
  ExpectStopped(*peer, reason);
  peer.reset();

  peer = StartFirst();
  ExpectStopped(*peer, reason);
  ASSERT_TRUE(peer->LeaveChannel("mychannel"));
  EXPECT_THAT(peer->StoppedChannels(), IsEmpty());
  EXPECT_EQ(Metric(*peer), 0);
  EXPECT_THAT(CheckHealth(*peer), IsEmpty());
  peer.reset();

  EXPECT_THAT(StartFirst()->StoppedChannels(), IsEmpty());
}

TEST_F(StoppedChannelTest, NobodyIsTrustedThroughAStoppedChannel) {
  auto peer = StartFirst();
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  auto options = world_.Options(1, 0, "stranger");
  options.configuration.gossip.bootstrap = {peer->endpoint()};
  options.files.tls.authorities.push_back(world_.network.organizations()[0].tls_ca.certificate);
  const auto stranger = world_.Start(std::move(options));
  ASSERT_TRUE(world_.Join(*stranger, world_.blocks.genesis()));
  const auto organization = [&] { return peer->node()->gossip().identities().OrganizationOf(stranger->pki_id()); };
  ASSERT_TRUE(world_.AdvanceUntil([&] { return organization() == "Org2MSP"; }));
  world_.Offer(*peer, 1, Unknown());
  // Not only when the others have been told for long enough that the peer has left.
  EXPECT_TRUE(world_.AdvanceUntil([&] { return organization().empty(); }, std::chrono::seconds(20)));
}

TEST_F(StoppedChannelTest, ALedgerThatCannotBeOpenedKeepsNoOtherFromStarting) {
  StartInBoth().reset();
  std::filesystem::remove_all(LedgerFolder());
  std::ofstream(LedgerFolder()) << "no folder";
  auto peer = StartFirst();
  ExpectStopped(*peer, HasSubstr("repair its ledger in '" + LedgerFolder().string() + "', or remove that folder"));
  std::filesystem::remove(LedgerFolder());
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  EXPECT_THAT(peer->Channels(), ElementsAre("mychannel", "other"));
  EXPECT_THAT(peer->StoppedChannels(), IsEmpty());
  EXPECT_EQ(Metric(*peer), 0);
}

}  // namespace
}  // namespace grapevine::runtime
