// In which order a fair queue serves its clients, and what it lets them hold.
#include "base/fair_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "simulation/world.h"
#include "support/seeds.h"

namespace grapevine::base {
namespace {

class FairQueueTest : public ::testing::Test {
 protected:
  using Kind = FairQueue::Kind;
  using Share = FairQueue::Share;

  // Asks for `amount`, and notes `name` when that is granted.
  std::unique_ptr<Share> Ask(const std::string& name, const ClientPath& client, std::size_t amount,
                             Kind kind = Kind::kNew) {
    auto share = std::make_unique<Share>(*queue_, client, kind);
    if (share->Request(amount)) {
      granted_.push_back(name);
    } else {
      share->OnGranted([this, name] { granted_.push_back(name); });
    }
    return share;
  }
  std::vector<std::string> Granted() {
    world_.scheduler().RunFor(std::chrono::milliseconds(1));
    return std::exchange(granted_, {});
  }

  // A caller holds `cost` for as many microseconds, and asks again at once.
  void AddCallers(const std::string& name, const ClientPath& client, int count, std::size_t cost) {
    for (int i = 0; i < count; ++i) {
      Repeat(callers_.emplace_back(name, cost, std::make_unique<Share>(*queue_, client, Kind::kNew)));
    }
  }
  // Returns the part of all that is used in a second that goes to `name`.
  double PartOf(const std::string& name) {
    used_.clear();
    world_.scheduler().RunFor(std::chrono::seconds(1));
    std::size_t all = 0;
    for (const auto& [client, used] : used_) all += used;
    return static_cast<double>(used_[name]) / static_cast<double>(all);
  }

  simulation::World world_{1};
  Executor& executor_ = world_.AddHost("peer").executor();
  std::unique_ptr<FairQueue> queue_ = std::make_unique<FairQueue>(
      executor_, FairQueue::Limits{.new_work = 1000, .continuing_work = 1500, .idle_client = 1750, .idle_host = 2000});

 private:
  struct Caller {
    std::string name;
    std::size_t cost;
    std::unique_ptr<Share> share;
    Handle timer{};
  };

  void Repeat(Caller& caller) {
    const auto use = [this, &caller] {
      used_[caller.name] += caller.cost;
      caller.timer = executor_.After(std::chrono::microseconds(500), [this, &caller] { Repeat(caller); });
    };
    caller.share->Request(caller.cost) ? use() : caller.share->OnGranted(use);
  }

  std::vector<std::string> granted_;
  std::map<std::string, std::size_t> used_;
  std::list<Caller> callers_;
};

TEST_F(FairQueueTest, ClientsShareByCostAndNotByTheNumberOfCalls) {
  AddCallers("many and dear", {1, 1, 1}, 50, 200);
  EXPECT_EQ(PartOf("many and dear"), 1.0);
  EXPECT_EQ(queue_->held(), 1000U) << "a client that is alone gets everything";
  AddCallers("few and cheap", {1, 1, 2}, 15, 50);
  EXPECT_NEAR(PartOf("few and cheap"), 0.5, 0.02) << "what the other one used alone is no debt";
}

TEST_F(FairQueueTest, FurtherConnectionsAndIdentitiesOnlyDivideTheirOwnPart) {
  for (std::uint64_t i = 0; i < 4; ++i) {
    AddCallers("many connections", {1, 1, i}, 20, 50);
    AddCallers("many identities", {2, i, 0}, 20, 50);
  }
  AddCallers("behind the same proxy", {1, 2, 0}, 20, 50);
  EXPECT_NEAR(PartOf("many identities"), 0.5, 0.02);
  EXPECT_NEAR(PartOf("many connections"), 0.25, 0.02);
  EXPECT_NEAR(PartOf("behind the same proxy"), 0.25, 0.02);
}

TEST_F(FairQueueTest, ContinuingWorkHasItsOwnRoomAndGoesFirst) {
  auto first = Ask("first", {1, 1, 1}, 500);
  const auto second = Ask("second", {1, 1, 1}, 500);
  const auto third = Ask("third", {1, 1, 1}, 500);
  auto continuing = Ask("continuing", {2, 2, 2}, 500, Kind::kContinuing);
  auto more = Ask("more", {2, 2, 2}, 500, Kind::kContinuing);
  EXPECT_THAT(Granted(), ::testing::ElementsAre("first", "second", "continuing"));
  first.reset();
  EXPECT_THAT(Granted(), ::testing::ElementsAre("more"));
  continuing.reset();
  more.reset();
  EXPECT_THAT(Granted(), ::testing::ElementsAre("third"));
}

// Otherwise two peers whose new calls wait for each other's endorsements would never go on.
TEST_F(FairQueueTest, NewWorkNeverTakesTheReserveOfContinuingWork) {
  const auto grown = Ask("new", {1, 1, 1}, 1);
  grown->Hold(9000);
  auto large = Ask("large", {2, 2, 2}, 800, Kind::kContinuing);
  const auto first = Ask("first", {2, 2, 2}, 250, Kind::kContinuing);
  const auto second = Ask("second", {2, 2, 2}, 250, Kind::kContinuing);
  const auto third = Ask("third", {2, 2, 2}, 250, Kind::kContinuing);
  EXPECT_THAT(Granted(), ::testing::ElementsAre("new", "large"));
  large.reset();
  EXPECT_THAT(Granted(), ::testing::ElementsAre("first", "second"));
}

TEST_F(FairQueueTest, AClientThatHoldsNothingPassesThoseThatWait) {
  const auto held = Ask("heavy", {1, 1, 1}, 1000);
  const auto waiting = Ask("heavy again", {1, 1, 1}, 1);
  const auto light = Ask("light", {1, 1, 2}, 700);
  const auto beyond = Ask("same host", {1, 1, 3}, 100);
  const auto other = Ask("other host", {2, 1, 1}, 300);
  EXPECT_THAT(Granted(), ::testing::ElementsAre("heavy", "light", "other host"));
  EXPECT_TRUE(light->delays_others());
}

TEST_F(FairQueueTest, ARequestAboveAllLimitsRunsAlone) {
  auto small = Ask("small", {1, 1, 1}, 1);
  const auto large = Ask("large", {2, 2, 2}, 5000);
  EXPECT_THAT(Granted(), ::testing::ElementsAre("small"));
  small.reset();
  EXPECT_THAT(Granted(), ::testing::ElementsAre("large"));
}

TEST_F(FairQueueTest, ClientsAreRivalsOnlyIfTheirCallsOverlap) {
  Ask("gone", {1, 1, 1}, 1);
  const auto successor = Ask("successor", {1, 1, 2}, 1);
  EXPECT_FALSE(successor->has_rivals());
  EXPECT_TRUE(Ask("rival", {1, 1, 3}, 1)->has_rivals());
  world_.scheduler().RunFor(FairQueue::kClientMemory);
  EXPECT_TRUE(successor->has_rivals()) << "the rival may call again";
  world_.scheduler().RunFor(FairQueue::kClientMemory);
  EXPECT_FALSE(successor->has_rivals());
}

TEST_F(FairQueueTest, SmallRequestsKeepPassingALargeOneThatWaits) {
  const auto held = Ask("heavy", {1, 1, 1}, 1000);
  const auto waiting = Ask("heavy again", {1, 1, 1}, 1000);
  for (int i = 0; i < 200; ++i) ASSERT_FALSE(Ask("light", {1, 1, 2}, 10)->is_waiting()) << i;
}

TEST_F(FairQueueTest, SharesOutliveTheQueue) {
  auto first = Ask("first", {1, 1, 1}, 1000);
  const auto second = Ask("second", {1, 1, 1}, 1000);
  queue_.reset();
  first.reset();
  EXPECT_THAT(Granted(), ::testing::ElementsAre("first", "second"));
}

TEST_F(FairQueueTest, RandomRequestsKeepTheLimitAndAreAllGranted) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(5)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    Random random(seed);
    std::vector<std::unique_ptr<Share>> shares(40);
    for (int step = 0; step < 1000; ++step) {
      const ClientPath client = {random.Below(3), random.Below(2), random.Below(2)};
      shares[random.Below(shares.size())] =
          Ask("", client, 1 + random.Below(600), random.Below(2) == 0 ? Kind::kNew : Kind::kContinuing);
      if (random.Below(3) == 0) Granted();
      ASSERT_LE(queue_->held(), 2000U + 600) << "the highest limit, and the reserve or one request";
    }
    while (std::erase_if(shares, [](const auto& share) { return share == nullptr || !share->is_waiting(); }) > 0) {
      Granted();
    }
    EXPECT_TRUE(shares.empty());
    EXPECT_EQ(queue_->held() + queue_->waiting(), 0U);
  }
}

TEST_F(FairQueueTest, AWithdrawnRequestMakesWayForTheNextOne) {
  const auto holder = Ask("holder", {1, 1, 1}, 500);
  const auto large = Ask("large", {1, 1, 1}, 900);
  const auto small = Ask("small", {1, 1, 1}, 100);
  const auto captured = std::make_shared<int>();
  large->OnGranted([captured] {});
  EXPECT_THAT(Granted(), ::testing::ElementsAre("holder"));
  EXPECT_FALSE(holder->delays_others());
  EXPECT_TRUE(Share(*queue_, {2, 1, 1}, Kind::kNew).delays_others());
  large->CancelRequest();
  EXPECT_THAT(Granted(), ::testing::ElementsAre("small"));
  EXPECT_EQ(captured.use_count(), 1);
}

TEST_F(FairQueueTest, ANewRequestReplacesWhatTheShareHeldOrAskedFor) {
  const auto holder = Ask("holder", {1, 1, 1}, 500);
  const auto share = Ask("share", {1, 1, 1}, 900);
  EXPECT_TRUE(share->Request(400));
  EXPECT_TRUE(share->Request(500));
  EXPECT_EQ(queue_->waiting(), 0U);
  EXPECT_EQ(queue_->held(), 1000U);
}

TEST_F(FairQueueTest, AClientGetsNoCreditForTheTimeBeforeItCame) {
  for (const int callers : {1, 8}) {  // One caller is always granted at once, and eight wait.
    const auto host = static_cast<std::uint64_t>(callers);
    AddCallers("early", {100, 1, 1}, callers, 500);
    PartOf("early");
    AddCallers("early", {100, 1, 1}, 8, 500);
    AddCallers(std::to_string(host), {host, 1, 1}, 8, 500);
    EXPECT_NEAR(PartOf(std::to_string(host)), callers == 1 ? 0.5 : 0.33, 0.02);
  }
}

}  // namespace
}  // namespace grapevine::base
