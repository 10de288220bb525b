// When a node no longer stands for an orderer.
#include "node/supply/supply_watch.h"

#include <gtest/gtest.h>

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;

class SupplyWatchTest : public ::testing::Test {
 protected:
  // Looks until `duration` has passed; the last answer.
  bool Look(const Supply& supply, base::Duration duration) {
    bool is_supplied = true;
    for (const base::SteadyTime end = now_ + duration; now_ < end;) {
      now_ += config_.interval;
      is_supplied = watch_.Look(now_, supply);
    }
    return is_supplied;
  }

  const SupplyConfig config_;
  base::SteadyTime now_{1h};
  SupplyWatch watch_{config_, now_};
};

TEST_F(SupplyWatchTest, AQuietChannelIsNoReason) {
  EXPECT_TRUE(Look({.height = 5, .known = 5, .has_source = true, .failures = 0}, 1h));
  EXPECT_TRUE(Look({.height = 5, .known = 0, .has_source = true, .failures = 3}, 1h));
}

TEST_F(SupplyWatchTest, WithoutASourceForHalfAMinute) {
  EXPECT_TRUE(Look({.height = 5, .known = 5, .has_source = true, .failures = 0}, 1min));
  EXPECT_TRUE(Look({.height = 5, .known = 5, .has_source = false, .failures = 1}, 28s));
  EXPECT_FALSE(Look({.height = 5, .known = 5, .has_source = false, .failures = 1}, 2s));
  // One look may see a connection that ends at once.
  EXPECT_FALSE(Look({.height = 5, .known = 5, .has_source = true, .failures = 1}, 2s));
  EXPECT_TRUE(Look({.height = 5, .known = 5, .has_source = true, .failures = 1}, 2s));
}

// Orderers without a leader take connections and end them again.
TEST_F(SupplyWatchTest, ASourceThatKeepsFailingIsNone) {
  bool is_supplied = true;
  for (std::uint64_t failures = 1; failures < 20; ++failures) {
    is_supplied = Look({.height = 5, .known = 5, .has_source = true, .failures = failures}, 2s);
  }
  EXPECT_FALSE(is_supplied);
}

TEST_F(SupplyWatchTest, BehindOthersWithoutMoving) {
  EXPECT_TRUE(Look({.height = 5, .known = 9, .has_source = true, .failures = 0}, 28s));
  EXPECT_TRUE(Look({.height = 6, .known = 9, .has_source = true, .failures = 0}, 28s));
  EXPECT_FALSE(Look({.height = 6, .known = 9, .has_source = true, .failures = 0}, 4s));
  EXPECT_TRUE(Look({.height = 7, .known = 9, .has_source = true, .failures = 0}, 2s));
}

}  // namespace
}  // namespace grapevine::node
