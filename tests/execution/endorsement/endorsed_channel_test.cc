// Which state a proposal is simulated on.

#include <gtest/gtest.h>

#include "endorsement/recorded_channel.h"
#include "support/paths.h"

namespace grapevine::endorsement::testing {
namespace {

class EndorsedChannelTest : public ::testing::Test {
 protected:
  EndorsedChannelTest() { channel_.CommitTo(last_ - 1); }

  // The ledger has one block more than is validated.
  void StoreLast() {
    bool is_stored = false;
    const base::Handle commit =
        channel_.ledger().Commit(chain_.blocks.at(last_), [&](const auto&) { is_stored = true; });
    ASSERT_TRUE(world_.scheduler.RunUntil([&] { return is_stored; }, std::chrono::minutes(1)));
  }
  base::Handle Open() {
    return channel_.Of("Org1MSP").OpenState(
        [this](base::Result<std::shared_ptr<const committer::StateView>> state) {
          found_ = state ? std::to_string((*state)->height()) : state.error().message;
        },
        [this] { outcome_ = found_; });
  }

  const RecordedFamily family_{grapevine::testing::TestData() / "endorsement/public"};
  const RecordedChain& chain_{family_.chains.begin()->second};
  const std::uint64_t last_ = chain_.blocks.size() - 1;
  SimulatedWorld world_;
  RecordedChannel channel_{world_, family_.chains.begin()->first, chain_};
  std::string found_;
  std::string outcome_;
};

TEST_F(EndorsedChannelTest, TheStateHasEveryBlockThatWasThere) {
  StoreLast();
  const base::Handle opening = Open();
  world_.scheduler.RunFor(std::chrono::milliseconds(500));
  EXPECT_EQ(outcome_, "");
  channel_.committer().HeightChanged();
  world_.scheduler.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(outcome_, std::to_string(last_ + 1));
}

TEST_F(EndorsedChannelTest, AfterAShortWaitTheValidatedStateIsRead) {
  StoreLast();
  const base::Handle opening = Open();
  world_.scheduler.RunFor(2 * committer::ChannelView::kCommitWait);
  EXPECT_EQ(outcome_, std::to_string(last_));
  channel_.committer().HeightChanged();  // too late
  world_.scheduler.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(outcome_, std::to_string(last_));
}

TEST_F(EndorsedChannelTest, WhoGivesUpIsForgotten) {
  StoreLast();
  {
    const base::Handle opening = Open();
  }
  channel_.committer().HeightChanged();
  world_.scheduler.RunFor(std::chrono::seconds(10));
  EXPECT_EQ(outcome_, "");
}

}  // namespace
}  // namespace grapevine::endorsement::testing
