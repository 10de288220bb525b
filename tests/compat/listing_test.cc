// When discovery may list a peer.
#include "node/serving/listing.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class ListingTest : public ::testing::Test {
 protected:
  // Looks at each interval for so long. The answers must be equal.
  bool LookFor(base::Duration duration) {
    const bool first = Look();
    for (base::Duration passed = config_.interval; passed < duration; passed += config_.interval) {
      EXPECT_EQ(Look(), first) << "after " << passed / 1s << " s";
    }
    return first;
  }
  bool Look() {
    now_ += config_.interval;
    return listing_.Look(now_, channels_);
  }
  void BecomeListed() {
    channels_["one"] = {.judged = 100, .known = 100};
    EXPECT_FALSE(LookFor(config_.settling));
    EXPECT_TRUE(Look());
  }

  ListingConfig config_{.endpoint = "peer:7051"};
  Listing listing_{config_};
  base::SteadyTime now_{};
  std::map<std::string, ChannelProgress> channels_;
};

TEST_F(ListingTest, APeerIsListedOnceItsFollowersAreUpToDateForAWhile) {
  EXPECT_FALSE(LookFor(1min));
  EXPECT_EQ(listing_.obstacle(), "no channel is joined");
  channels_["one"] = {.judged = 0, .known = 1};
  EXPECT_FALSE(LookFor(1min));
  for (std::uint64_t judged = 1; judged < 80; ++judged) {  // more than near_blocks behind
    channels_["one"] = {.judged = judged, .known = 100};
    EXPECT_FALSE(Look());
  }
  EXPECT_EQ(listing_.obstacle(), "channel one: 79 of 100 blocks are validated");
  channels_["one"].judged = 80;
  EXPECT_FALSE(LookFor(config_.settling - config_.interval));
  channels_["one"].judged = 90;
  EXPECT_TRUE(Look());
  EXPECT_EQ(listing_.obstacle(), "");
}

// As after a restart.
TEST_F(ListingTest, APeerThatKnowsHowFarTheOthersAreIsListedSooner) {
  channels_["one"] = {.judged = 100, .known = 100};
  EXPECT_FALSE(LookFor(config_.settling_compared));
  channels_["one"].is_compared = true;
  EXPECT_TRUE(Look());
  // Another peer comes, and has not said how far it is.
  channels_["one"].is_compared = false;
  EXPECT_TRUE(LookFor(1min));
  channels_.clear();
  channels_["two"] = {.judged = 100, .known = 200, .is_compared = true};
  EXPECT_FALSE(LookFor(1min));
}

TEST_F(ListingTest, AChannelThatComesBackBeginsAnew) {
  BecomeListed();
  channels_["two"] = {.judged = 4, .known = 4};
  EXPECT_FALSE(LookFor(config_.settling));
  EXPECT_TRUE(Look());
  channels_.erase("two");
  EXPECT_TRUE(Look());
  channels_["two"] = {.judged = 5, .known = 1000};
  EXPECT_FALSE(Look());
}

TEST_F(ListingTest, EveryChannelCounts) {
  BecomeListed();
  channels_["two"] = {.judged = 0, .known = 1};
  EXPECT_FALSE(LookFor(1min));
  EXPECT_THAT(listing_.obstacle(), HasSubstr("channel two"));
  channels_.erase("two");
  EXPECT_TRUE(LookFor(1min));
}

TEST_F(ListingTest, LeavingTheLastChannelChangesNothing) {
  BecomeListed();
  channels_.clear();
  EXPECT_TRUE(LookFor(1min));
  channels_["one"] = {.judged = 0, .known = 1};
  EXPECT_FALSE(Look());
  channels_.clear();
  EXPECT_FALSE(LookFor(1min));
}

TEST_F(ListingTest, AFollowerThatIsStuckUnlistsThePeerUntilItHasCaughtUp) {
  BecomeListed();
  channels_["one"].known = 101;
  EXPECT_TRUE(LookFor(config_.stuck_after - config_.interval));
  EXPECT_FALSE(LookFor(5min));
  channels_["one"].judged = 101;
  EXPECT_FALSE(LookFor(config_.settling - config_.interval));
  EXPECT_TRUE(Look());
}

// As under load, when the ledger is ahead of the follower for ever.
TEST_F(ListingTest, AFollowerThatComesFurtherIsNotStuck) {
  BecomeListed();
  for (int i = 0; i < 100; ++i) {
    channels_["one"].judged += 1;
    channels_["one"].known += 3;
    EXPECT_TRUE(Look());
  }
}

TEST_F(ListingTest, TroubleCountsAlsoWhenNoBlockIsWaiting) {
  BecomeListed();
  channels_["one"].trouble = "the disk refuses";
  EXPECT_TRUE(LookFor(config_.stuck_after - config_.interval));
  EXPECT_FALSE(LookFor(5min));
  EXPECT_THAT(listing_.obstacle(), HasSubstr("the disk refuses"));
  channels_["one"].trouble.clear();
  EXPECT_FALSE(LookFor(config_.settling - config_.interval));
  EXPECT_TRUE(Look());
}

TEST_F(ListingTest, TroubleCountsAlsoWhileBlocksAreJudged) {
  BecomeListed();
  channels_["one"].trouble = "another peer has another world state";
  for (base::Duration passed{}; passed < 5min; passed += config_.interval) {
    channels_["one"].judged += 1;
    channels_["one"].known += 1;
    EXPECT_EQ(Look(), passed + config_.interval < config_.stuck_after) << passed / 1s << " s";
  }
}

TEST_F(ListingTest, AStoppedFollowerIsNeverListedThoughItIsNear) {
  channels_["one"] = {.judged = 99, .known = 100, .trouble = "nobody can judge it"};
  EXPECT_FALSE(LookFor(5min));
}

TEST_F(ListingTest, AStateThatIsBuiltAnewUnlistsAtOnce) {
  BecomeListed();
  channels_["one"].judged = 0;
  EXPECT_FALSE(Look());
  channels_["one"].judged = 50;
  EXPECT_FALSE(LookFor(1min));
}

}  // namespace
}  // namespace grapevine::node
