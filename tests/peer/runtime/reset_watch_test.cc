// Until a ledger that was rolled back has its blocks again, nobody relies on its state.
#include "runtime/reset_watch.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "runtime/peer_world.h"

namespace grapevine::runtime {
namespace {

// The mark is in a folder of its own, since the peer holds that of its ledgers.
class ResetWatchTest : public ::testing::Test {
 protected:
  ResetWatchTest() {
    EXPECT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
    std::filesystem::create_directories(mark_.parent_path());
    std::ofstream(mark_) << "3";
    watch_.Begin(*marks_, world_.workers);
    watch_.Follow("mychannel");
  }

  test::PeerWorld world_;
  std::unique_ptr<RealPeer> peer_ = world_.Start(world_.Options(0, 0, "peer"));
  const std::filesystem::path mark_ = world_.folder / "marks/ledgersData/chains/chains/mychannel/__preResetHeight";
  std::unique_ptr<datafolder::DataFolder> marks_ =
      datafolder::DataFolder::Open(world_.files, world_.folder / "marks").value();
  ResetWatch watch_{*peer_};
};

TEST_F(ResetWatchTest, EndsWhenTheLedgerHasTheBlocksThatItHad) {
  EXPECT_FALSE(watch_.is_over());
  world_.Offer(*peer_, 1, world_.blocks.Next());
  const committer::Committer* validated = peer_->FindChannel("mychannel")->committer();
  ASSERT_TRUE(world_.AdvanceUntil([&] { return validated->height() == 2; }));
  EXPECT_FALSE(watch_.is_over());
  EXPECT_TRUE(std::filesystem::exists(mark_));
  world_.Offer(*peer_, 2, world_.blocks.Next());
  EXPECT_TRUE(world_.AdvanceUntil([&] { return watch_.is_over(); }));
  EXPECT_FALSE(std::filesystem::exists(mark_));
}

// Else a peer that has left such a channel would endorse nothing in the others until its next start.
TEST_F(ResetWatchTest, NobodyWaitsForAChannelThatThePeerHasLeft) {
  ASSERT_TRUE(peer_->LeaveChannel("mychannel"));
  EXPECT_TRUE(watch_.is_over());
  ASSERT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
  EXPECT_FALSE(watch_.is_over()) << "its ledger goes on where it was";
}

// By itself: the mark is an old one, and the blocks have been here for long.
TEST_F(ResetWatchTest, APeerRemovesTheMarksOfItsLedgers) {
  peer_.reset();
  const std::filesystem::path mark = world_.folder / "peer/ledgersData/chains/chains/mychannel/__preResetHeight";
  std::ofstream(mark) << "1";
  peer_ = world_.Start(world_.Options(0, 0, "peer"));
  EXPECT_TRUE(world_.AdvanceUntil([&] { return !std::filesystem::exists(mark); }));
}

}  // namespace
}  // namespace grapevine::runtime
