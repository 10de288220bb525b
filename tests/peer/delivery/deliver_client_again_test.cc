// What earlier failures mean for a client that has gone on since.
#include <gtest/gtest.h>

#include <set>

#include "delivery/deliver_client_world.h"

namespace grapevine::delivery {
namespace {

// The one that failed last is left out once; that does not concern a place in the next list.
TEST(DeliverClientAgainTest, ANewListIsReadWithoutMemoryOfTheOldOne) {
  DeliverClientWorld world;
  for (int i = 0; i < 3; ++i) world.AddOrderer();
  world.dialer.refuses = true;
  const OrdererSources all = world.Sources();
  OrdererSources fewer = all;
  fewer.organizations["OrdererOrg"].addresses.pop_back();
  world.Start(all);
  std::set<base::Endpoint> first;
  for (int i = 0; i < 30; ++i) {
    ASSERT_TRUE(world.RunUntil(
        [&] {
          return !world.dialer.attempts.empty() && world.dialer.attempts.back().address.endpoint == "orderer2:7051";
        },
        100h));
    world.RunFor(1us);
    const std::size_t before = world.dialer.attempts.size();
    world.client->SetSources(fewer);
    world.RunFor(1us);
    ASSERT_GT(world.dialer.attempts.size(), before);
    first.insert(world.dialer.attempts[before].address.endpoint);
    world.client->SetSources(all);
    world.RunFor(1us);
  }
  EXPECT_EQ(first, (std::set<base::Endpoint>{"orderer0:7051", "orderer1:7051"}));
}

// Connections end now and then for a year: each time the orderer that watches is back at once.
TEST(DeliverClientAgainTest, FailuresOfLongAgoMakeNoLongPauses) {
  DeliverClientWorld world;
  world.consensus_type = "BFT";
  for (int i = 0; i < 2; ++i) world.AddOrderer();
  world.Start();
  ASSERT_TRUE(world.RunUntil([&] { return world.orderers[0]->streams() + world.orderers[1]->streams() == 2; }, 10s));
  const std::size_t watcher = world.client->state().endpoint == "orderer0:7051" ? 1 : 0;
  for (int time = 0; time < 10; ++time) {
    world.world.network().ResetConnections(world.host, *world.hosts[watcher]);
    ASSERT_TRUE(world.RunUntil([&] { return world.orderers[watcher]->streams() == 0; }, 1s));
    EXPECT_TRUE(world.RunUntil([&] { return world.orderers[watcher]->streams() == 1; }, 250ms)) << time;
    world.RunFor(2h);
  }
  EXPECT_EQ(world.client->state().failures, 0U);
}

// The same on a channel without new blocks: each time the only orderer is back at once, and an elected leader stays.
TEST(DeliverClientAgainTest, AConnectionThatHasLastedEndsARowOfFailures) {
  DeliverClientWorld world;
  world.AddOrderer();
  world.options.gives_up = true;
  world.Start();
  for (int time = 0; time < 60; ++time) {
    ASSERT_TRUE(world.RunUntil([&] { return world.orderers[0]->streams() == 1; }, 250ms)) << time;
    world.RunFor(2min);
    EXPECT_EQ(world.client->state().failures, 0U);
    world.world.network().ResetConnections(world.host, *world.hosts[0]);
    ASSERT_TRUE(world.RunUntil([&] { return world.orderers[0]->streams() == 0; }, 1s));
  }
  EXPECT_TRUE(world.ended.empty());
}

TEST(DeliverClientAgainTest, ConnectionsThatEndSoonAreFailuresInARow) {
  DeliverClientWorld world;
  world.AddOrderer();
  world.Start();
  for (std::uint64_t time = 0; time < 10; ++time) {
    ASSERT_TRUE(world.RunUntil([&] { return world.orderers[0]->streams() == 1; }, 5s)) << time;
    world.RunFor(50s);
    EXPECT_EQ(world.client->state().failures, time);
    world.world.network().ResetConnections(world.host, *world.hosts[0]);
    ASSERT_TRUE(world.RunUntil([&] { return world.orderers[0]->streams() == 0; }, 1s));
  }
}

TEST(DeliverClientAgainTest, ANewListBeginsWithShortPauses) {
  DeliverClientWorld world;
  world.AddOrderer();
  world.dialer.refuses = true;
  world.Start();
  world.RunFor(1h);
  world.AddOrderer();
  world.client->SetSources(world.Sources());
  world.RunFor(250ms);
  EXPECT_EQ(world.client->state().failures, 3U);  // at 0, 100 and 220 ms
}

}  // namespace
}  // namespace grapevine::delivery
