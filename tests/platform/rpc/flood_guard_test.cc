// What is a flood, and what only goes on for long.
#include "rpc/flood_guard.h"

#include <gtest/gtest.h>

#include <chrono>

namespace grapevine::rpc {
namespace {

using namespace std::chrono_literals;

class FloodGuardTest : public ::testing::Test {
 protected:
  // How often it is allowed at this moment.
  int Count() {
    int allowed = 0;
    while (guard_.Allow(now_)) ++allowed;
    return allowed;
  }

  base::SteadyTime now_{1h};
  FloodGuard guard_{100, 10};
};

TEST_F(FloodGuardTest, ABurstIsEarnedAgainWithTheTime) {
  EXPECT_EQ(Count(), 100);
  now_ += 1s;
  EXPECT_EQ(Count(), 10);
  now_ += 1s;
  EXPECT_EQ(Count(), 10);
  now_ += 1h;
  EXPECT_EQ(Count(), 100) << "and no more than a burst, however long nothing happens";
}

// A connection that lives for a year has many of everything.
TEST_F(FloodGuardTest, WhatHappensNowAndThenIsNeverAFlood) {
  for (int i = 0; i < 100'000; ++i) {
    ASSERT_TRUE(guard_.Allow(now_)) << i;
    now_ += 1min;
  }
}

}  // namespace
}  // namespace grapevine::rpc
