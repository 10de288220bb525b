// Joining and leaving a channel race each other, and go on again and again.
#include "runtime/peer_channels.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "peer_world.h"

namespace grapevine::runtime {
namespace {

using base::ErrorCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class PeerChannelsTest : public ::testing::Test {
 protected:
  using Joined = std::optional<base::Result<std::string>>;
  using Left = std::optional<base::Result<void>>;

  PeerChannelsTest() : peer_(Start()) {}

  std::unique_ptr<RealPeer> Start() { return world_.Start(world_.Options(0, 0, "first")); }
  void Restart() {
    peer_.reset();
    peer_ = Start();
  }
  // The outcome comes while the loop runs.
  std::shared_ptr<Joined> Join() {
    auto outcome = std::make_shared<Joined>();
    peer_->JoinChannel(base::Bytes(world_.blocks.genesis()),
                       [outcome](base::Result<std::string> joined) { *outcome = std::move(joined); });
    return outcome;
  }
  std::shared_ptr<Left> Leave() {
    auto outcome = std::make_shared<Left>();
    peer_->LeaveChannel("mychannel", [outcome](base::Result<void> left) { *outcome = std::move(left); });
    return outcome;
  }
  template <typename... Outcomes>
  void WaitFor(const Outcomes&... outcomes) {
    ASSERT_TRUE(world_.Await([&] { return (outcomes->has_value() && ...); }));
  }
  bool IsValidated(std::uint64_t height) {
    return world_.AdvanceUntil([&] { return peer_->FindChannel("mychannel")->committer()->height() == height; });
  }

  test::PeerWorld world_;
  std::unique_ptr<RealPeer> peer_;
};

TEST_F(PeerChannelsTest, OfTwoWhoJoinAtOnceOneDoes) {
  const auto first = Join();
  const auto second = Join();
  WaitFor(first, second);
  EXPECT_EQ(**first, "mychannel");
  EXPECT_THAT((*second)->error().message, HasSubstr("in channel 'mychannel' already"));
  EXPECT_THAT(peer_->Channels(), ElementsAre("mychannel"));
}

TEST_F(PeerChannelsTest, OfTwoWhoLeaveAtOnceOneDoes) {
  WaitFor(Join());
  const auto first = Leave();
  const auto second = Leave();
  WaitFor(first, second);
  EXPECT_TRUE(**first);
  EXPECT_EQ((*second)->error().code, ErrorCode::kNotFound);
  EXPECT_THAT(peer_->Channels(), IsEmpty());
}

TEST_F(PeerChannelsTest, LeavesAndJoinsAgainAndAgainAndValidatesOn) {
  WaitFor(Join());
  for (std::uint64_t number = 1; number < 6; ++number) {
    world_.Offer(*peer_, number, world_.blocks.Next());
    ASSERT_TRUE(world_.Reaches(*peer_, number + 1));
    ASSERT_TRUE(peer_->LeaveChannel("mychannel"));
    const auto joined = Join();
    WaitFor(joined);
    ASSERT_TRUE(**joined) << (*joined)->error().message;
    EXPECT_TRUE(IsValidated(number + 1));
  }
  Restart();
  EXPECT_EQ(peer_->FindLedger("mychannel")->height(), 6U);
}

// The disk may still be noting that it was left.
TEST_F(PeerChannelsTest, StaysInAChannelThatItJoinsWhileItWasAboutToLeave) {
  WaitFor(Join());
  const auto slowly = Leave();
  ASSERT_TRUE(peer_->LeaveChannel("mychannel"));
  const auto again = Join();
  WaitFor(slowly, again);
  EXPECT_EQ((*slowly)->error().code, ErrorCode::kNotFound) << "it had left already";
  EXPECT_EQ(**again, "mychannel");
  EXPECT_THAT(peer_->Channels(), ElementsAre("mychannel"));
  Restart();
  EXPECT_THAT(peer_->Channels(), ElementsAre("mychannel"));
}

TEST_F(PeerChannelsTest, JoinsWhileTheNodeIsStoppedAndStartedAgain) {
  const auto joined = Join();
  peer_->Kill();
  WaitFor(joined);
  EXPECT_EQ(**joined, "mychannel");
  EXPECT_THAT(peer_->Channels(), ElementsAre("mychannel"));
  ASSERT_TRUE(peer_->Start());
  EXPECT_TRUE(IsValidated(1));
}

TEST_F(PeerChannelsTest, MayEndWhileItJoinsAndWhileItLeaves) {
  Join();
  Restart();
  WaitFor(Join());  // unless it is in the channel already
  EXPECT_THAT(peer_->Channels(), ElementsAre("mychannel"));
  Leave();
  Restart();
  WaitFor(Join());
  EXPECT_THAT(peer_->Channels(), ElementsAre("mychannel"));
  world_.Offer(*peer_, 1, world_.blocks.Next());
  EXPECT_TRUE(world_.Reaches(*peer_, 2));
}

}  // namespace
}  // namespace grapevine::runtime
