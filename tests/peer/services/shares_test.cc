// Bounds that clients share, and work that waits for its turn.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "delivery/client_name.h"
#include "services/shared_limit.h"
#include "services/turns.h"
#include "simulation/world.h"

namespace grapevine::services {
namespace {

using namespace std::chrono_literals;

// All places that the client gets.
std::vector<base::Handle> TakeAll(SharedLimit& limit, const std::string& client, const std::string& organization = {}) {
  std::vector<base::Handle> places;
  while (auto place = limit.Take(client, organization)) places.push_back(std::move(*place));
  return places;
}

TEST(SharedLimit, OneClientLeavesPlacesToTheOthers) {
  SharedLimit limit(100);
  const auto greedy = TakeAll(limit, "greedy");
  EXPECT_EQ(greedy.size(), 90U);
  EXPECT_EQ(TakeAll(limit, "modest").size(), 9U);
}

TEST(SharedLimit, ManyClientsOfOneOrganisationLeavePlacesToAnother) {
  SharedLimit limit(100);
  for (int round = 0; round < 2; ++round) {
    std::vector<std::vector<base::Handle>> places;
    for (int i = 0; i < 50; ++i) places.push_back(TakeAll(limit, std::to_string(i), "greedy"));
    EXPECT_EQ(places[0].size(), 90U);
    EXPECT_EQ(places[1].size(), 5U) << "a client leaves places to its own organisation, too";
    EXPECT_EQ(limit.taken(), 95U);
    EXPECT_EQ(TakeAll(limit, "modest", "another").size(), 5U);
  }
}

TEST(ClientOf, TheAddressesOfOneIpv6NetworkAreOneClient) {
  const auto client = [](const char* address) {
    base::PeerInfo peer;
    peer.address = address;
    return delivery::ClientOf(peer, false);
  };
  EXPECT_EQ(client("192.0.2.7:50000"), "192.0.2.7");
  EXPECT_EQ(client("[2001:db8:1:2:a:b:c:d]:50000"), "2001:db8:1:2::/64");
  EXPECT_EQ(client("[2001:db8:1:2::]:50000"), "2001:db8:1:2::/64");
  EXPECT_EQ(client("[2001:db8::7]:50000"), "2001:db8:0:0::/64");
  EXPECT_EQ(client("[2001::2:a:b:c:d]:50000"), "2001:0:0:2::/64");
  EXPECT_EQ(client("[::2:a:b:c:d]:50000"), "0:0:0:2::/64");
  EXPECT_EQ(client("[fe80::1%eth0]:50000"), "fe80:0:0:0::/64");
}

TEST(SharedLimit, EachLargerGroupLeavesHalfOfTheRest) {
  SharedLimit limit(800);
  std::vector<base::Handle> places;
  // The names from `level` on are the same in all calls, and the others differ.
  const auto fill = [&](std::size_t level) {
    for (bool is_refused = false; !is_refused;) {
      SharedLimit::Names names = {"connection", "identity", "host", "organisation"};
      for (std::size_t i = 0; i < level; ++i) names[i] += std::to_string(places.size());
      auto place = limit.TakeNested(names);
      is_refused = !place;
      if (place) places.push_back(std::move(*place));
    }
    return places.size();
  };
  EXPECT_EQ(fill(0), 720U);
  EXPECT_EQ(fill(1), 760U);
  EXPECT_EQ(fill(2), 780U);
  EXPECT_EQ(fill(3), 790U);
  EXPECT_EQ(fill(4), 800U);
}

TEST(SharedLimit, PlacesThatAreGivenBackAreTakenAgain) {
  SharedLimit limit(100);
  for (int i = 0; i < 50; ++i) {
    EXPECT_EQ(TakeAll(limit, "one").size(), 90U) << i;
    EXPECT_EQ(limit.taken(), 0U);
  }
  const auto kept = TakeAll(limit, "other");
  EXPECT_EQ(kept.size(), 90U);
}

TEST(SharedLimit, ASingleOneIsForWhoeverComes) {
  SharedLimit limit(1);
  EXPECT_EQ(TakeAll(limit, "one").size(), 1U);
  EXPECT_EQ(TakeAll(limit, "other").size(), 1U);
}

TEST(SharedLimit, NothingIsNoLimit) {
  SharedLimit limit(0);
  std::vector<base::Handle> places;
  for (int i = 0; i < 10'000; ++i) places.push_back(limit.Take("one").value());
}

class TurnsTest : public ::testing::Test {
 protected:
  base::Handle Take(int who) {
    return turns_.Take([this, who] { begun_.push_back(who); });
  }
  // Who has begun since the last call.
  std::vector<int> Begun() {
    world_.scheduler().RunFor(1s);
    return std::exchange(begun_, {});
  }

  simulation::World world_{1};
  Turns turns_{world_.AddHost("peer").executor(), 2};
  std::vector<int> begun_;
};

TEST_F(TurnsTest, AFewAtATimeInTheOrderInWhichTheyCame) {
  base::Handle first = Take(1);
  const base::Handle second = Take(2);
  base::Handle third = Take(3);
  const base::Handle fourth = Take(4);
  EXPECT_TRUE(begun_.empty()) << "never within the call";
  EXPECT_EQ(Begun(), (std::vector{1, 2}));
  first.Reset();
  EXPECT_EQ(Begun(), std::vector{3});
  third.Reset();
  EXPECT_EQ(Begun(), std::vector{4});
}

TEST_F(TurnsTest, WhoGivesUpWhileItWaitsTakesNobodysTurn) {
  base::Handle first = Take(1);
  const base::Handle second = Take(2);
  base::Handle third = Take(3);
  const base::Handle fourth = Take(4);
  third.Reset();
  EXPECT_EQ(Begun(), (std::vector{1, 2}));
  first.Reset();
  EXPECT_EQ(Begun(), std::vector{4});
  const base::Handle fifth = Take(5);
  EXPECT_TRUE(Begun().empty()) << "two are at work";
}

}  // namespace
}  // namespace grapevine::services
