// Commands that go over all channels, at a peer whose channels are not alike: one is validated, one begins with a
// snapshot, one is only passed on, and one is stopped.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "cli/validating_peer.h"

namespace grapevine::tools {
namespace {

using nlohmann::json;
using ::testing::AllOf;
using ::testing::HasSubstr;

class MixedChannelsTest : public ValidatingPeer {
 protected:
  void SetUp() override {
    const std::filesystem::path folder = world_.folder / "peer";
    std::filesystem::copy(testing::TestData() / "data-folder-2", folder, std::filesystem::copy_options::recursive);
    std::ofstream(folder / "ledgersData/chains/chains/broken") << "no folder";
    Start("peer");
    for (const auto& [channel, height] : {std::pair("mychannel", 22U), std::pair("snapped", 18U)}) {
      const privatedata::PrivateData* data = peer_->FindChannel(channel)->private_data();
      ASSERT_TRUE(world_.AdvanceUntil([&] { return data->gathered_to() == height; }));
    }
    const privatedata::PrivateData* data = peer_->FindChannel("relayed")->private_data();
    ASSERT_TRUE(world_.AdvanceUntil([&] { return data->use().sets == 1; }));
  }
  static const json& Of(const json& channels, const std::string& name) {
    return *std::ranges::find_if(channels, [&](const json& channel) { return channel["channel"] == name; });
  }
};

TEST_F(MixedChannelsTest, PrivateDataIsToldOfThoseThatHaveIt) {
  const json channels = RunJson({"privatedata", "status"})["channels"];
  ASSERT_EQ(channels.size(), 4U);
  EXPECT_EQ(Of(channels, "mychannel")["height"], 22);
  EXPECT_EQ(Of(channels, "mychannel")["collections"].size(), 4U);
  EXPECT_FALSE(Of(channels, "mychannel").contains("unavailable"));
  EXPECT_EQ(Of(channels, "snapped")["height"], 18);
  const json& relayed = Of(channels, "relayed");
  EXPECT_EQ(relayed["pushed"]["sets"], 1);
  EXPECT_EQ(relayed["collections"], json::array());
  EXPECT_THAT(relayed["unavailable"], HasSubstr("no transaction of channel 'relayed' is validated yet"));
  EXPECT_THAT(Of(channels, "broken")["unavailable"], HasSubstr("channel 'broken' is stopped"));

  const Outcome text = Run({"privatedata", "status"});
  EXPECT_EQ(text.status, 0) << text.err;
  EXPECT_THAT(text.out,
              AllOf(HasSubstr("channel mychannel: private data of blocks below 22"),
                    HasSubstr("channel relayed: 1 pushed sets wait for their transactions; no transaction"),
                    HasSubstr("channel broken: 0 pushed sets wait for their transactions; channel 'broken' is "
                              "stopped")));
  EXPECT_EQ(Run({"privatedata", "status", "-c", "relayed"}).status, 1);
}

TEST_F(MixedChannelsTest, WithoutAnyThatTellsTheStatusIsOne) {
  for (const char* channel : {"mychannel", "snapped"}) ASSERT_TRUE(peer_->LeaveChannel(channel));
  const Outcome outcome = Run({"privatedata", "status"});
  EXPECT_EQ(outcome.status, 1);
  EXPECT_THAT(outcome.out, AllOf(HasSubstr("channel relayed: "), HasSubstr("channel broken: ")));
}

TEST_F(MixedChannelsTest, OtherCommandsTellOfAll) {
  const json status = RunJson({"node", "status"})["channels"];
  EXPECT_EQ(Of(status, "mychannel")["privateData"],
            (json{{"sets", 3}, {"bytes", Of(status, "mychannel")["privateData"]["bytes"]}, {"missing", 0}}));
  EXPECT_EQ(Of(status, "relayed")["height"], 7);
  EXPECT_THAT(Of(status, "broken")["stopped"], HasSubstr("repair its ledger"));
  const Outcome text = Run({"node", "status"});
  EXPECT_EQ(text.status, 0);
  EXPECT_THAT(text.out, AllOf(HasSubstr("channels: 4\n"), HasSubstr("\n  relayed: height 7, "),
                              HasSubstr("\n  snapped: height 18, "), HasSubstr("\n  broken: stopped: ")));
  EXPECT_EQ(Run({"peers"}).status, 0);
  EXPECT_EQ(RunJson({"channel", "list"})["channels"].size(), 4U);

  const Outcome relay = Run({"relay", "check"});
  EXPECT_EQ(relay.status, 1);
  EXPECT_THAT(relay.out, AllOf(HasSubstr("channel relayed: height 7"),
                               HasSubstr("channel broken is stopped: peers get none of its blocks")));
  EXPECT_THAT(Run({"relay", "check", "-c", "relayed"}).out, ::testing::Not(HasSubstr("broken")));
}

}  // namespace
}  // namespace grapevine::tools
