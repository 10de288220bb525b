// The contract of the demultiplexer, call by call.
#include "comm/demultiplexer.h"

#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <map>
#include <set>
#include <stdexcept>

#include "simulation/world.h"
#include "support/seeds.h"

namespace grapevine::comm {
namespace {

using namespace std::chrono_literals;  // NOLINT
using Ints = std::vector<int>;

struct RecordedLog final : base::LogSink {
  bool Enabled(base::LogLevel, std::string_view) const override { return true; }
  void Write(base::LogLevel level, std::string_view, std::string_view line) override {
    lines.push_back(std::string(base::ToString(level)) + ": " + std::string(line));
  }
  std::vector<std::string> lines;
};

class DemultiplexerTest : public ::testing::Test {
 protected:
  static bool Any(const int&) { return true; }
  void Settle() { world.scheduler().RunFor(0ns); }
  // Publishes and reports in `outcomes` what became of it: 'd'one, 'c'losed, 'p'ending, later 't'rue or 'f'alse.
  void Publish(int message, Lane lane = Lane::kBulk) {
    base::Handle withdraw;
    const Published published =
        demultiplexer->Publish(message, lane, [this](bool open) { outcomes += open ? 't' : 'f'; }, &withdraw);
    outcomes += published == Published::kDone ? 'd' : published == Published::kClosed ? 'c' : 'p';
    withdrawals.push_back(std::move(withdraw));
  }
  void Collect(Subscription<int>& subscription, Ints& into) {
    subscription.ReceiveAll([&into](int message) { into.push_back(message); });
  }

  simulation::World world{1};
  RecordedLog log;
  simulation::Host& host = world.AddHost("host", {.costs = {}, .tls = {}, .log = &log});
  std::vector<base::Handle> withdrawals;
  std::unique_ptr<Demultiplexer<int>> demultiplexer = std::make_unique<Demultiplexer<int>>(host.environment());
  std::string outcomes;
};

TEST_F(DemultiplexerTest, SubscribersReceiveWhatMatchesInOrder) {
  auto odd = demultiplexer->Subscribe("odd", [](const int& message) { return message % 2 == 1; });
  auto all = demultiplexer->Subscribe("all", Any);
  for (int i = 1; i <= 5; ++i) Publish(i);
  Ints odd_received, all_received;
  Collect(odd, odd_received);
  Collect(all, all_received);
  EXPECT_TRUE(odd_received.empty()) << "nothing is delivered inside a call";
  Settle();
  EXPECT_EQ(odd_received, (Ints{1, 3, 5}));
  EXPECT_EQ(all_received, (Ints{1, 2, 3, 4, 5}));
  EXPECT_EQ(outcomes, "ddddd");
}

// The model of a subscriber is an unbounded queue for each lane. Messages beyond the capacity keep a publisher waiting.
struct ModelSubscriber final : Recipient<int> {
  bool HasRoom() const override { return room > 0; }
  void Take(const int& message) override {
    EXPECT_GT(room--, 0U);
    std::deque<int>& lane = lanes[lanes[0].empty() ? 1 : 0];
    ASSERT_FALSE(lane.empty());
    EXPECT_EQ(message, lane.front());
    lane.pop_front();
  }
  std::size_t queued() const { return std::min(lanes[0].size(), capacity) + std::min(lanes[1].size(), capacity); }
  void AddWaiting(std::set<int>& messages) const {
    for (const std::deque<int>& lane : lanes) {
      for (std::size_t i = capacity; i < lane.size(); ++i) messages.insert(lane[i]);
    }
  }

  std::size_t capacity = 0;  // It is 0 without a subscription.
  std::size_t room = 0;
  std::array<std::deque<int>, 2> lanes;
  Subscription<int> subscription;
};

TEST_F(DemultiplexerTest, RandomCallsAgreeWithAModel) {
  for (const std::uint64_t seed : testing::Seeds(50)) {
    SCOPED_TRACE(seed);
    base::Random random(seed);
    std::array<ModelSubscriber, 3> subscribers;
    std::set<int> pending;
    std::map<int, base::Handle> handles;
    for (int step = 0; step < 200 && !HasFailure(); ++step) {
      ModelSubscriber& one = subscribers[random.Below(subscribers.size())];
      const std::uint64_t choice = random.Below(20);
      if (one.capacity == 0) {
        one.capacity = 1 + random.Below(3);
        one.subscription = demultiplexer->Subscribe("model", Any, one.capacity);
        one.subscription.DeliverTo(one);
      } else if (choice < 8) {
        const std::uint64_t lane = choice % 2;
        for (ModelSubscriber& each : subscribers) {
          if (each.capacity > 0) each.lanes[lane].push_back(step);
        }
        const auto resumed = [&pending, step](bool is_open) { EXPECT_TRUE(is_open && pending.erase(step) == 1); };
        const Published outcome = demultiplexer->Publish(step, static_cast<Lane>(lane), resumed, &handles[step]);
        if (outcome == Published::kPending) pending.insert(step);
      } else if (choice < 15) {
        one.room += random.Below(6);
        one.subscription.Resume();
      } else if (choice == 15) {
        one.subscription.Cancel();
        one.subscription.Cancel();
        one.lanes = {};
        one.capacity = 0;
      } else {
        Settle();
        std::set<int> waiting;
        for (const ModelSubscriber& each : subscribers) each.AddWaiting(waiting);
        EXPECT_EQ(pending, waiting);
        EXPECT_TRUE(one.room == 0 || one.queued() == 0);
      }
      EXPECT_EQ(one.subscription.queued(), one.queued());
    }
  }
}

TEST_F(DemultiplexerTest, SubscribeAfterCloseIsAtItsEnd) {
  demultiplexer->Close();
  auto subscription = demultiplexer->Subscribe("late", Any);
  EXPECT_TRUE(subscription.at_end());
  bool ended = false;
  subscription.Receive([&](std::optional<int> message) { ended = !message.has_value(); });
  Settle();
  EXPECT_TRUE(ended);
}

TEST_F(DemultiplexerTest, QueuedMessagesAreDeliveredBeforeTheEnd) {
  auto subscription = demultiplexer->Subscribe("s", Any);
  Publish(1);
  Publish(2);
  demultiplexer->Close();
  EXPECT_FALSE(subscription.at_end());
  EXPECT_EQ(subscription.TryReceive(), 1);
  Ints received;
  bool ended = false;
  subscription.Receive([&](std::optional<int> message) { received.push_back(message.value_or(-1)); });
  Settle();
  subscription.Receive([&](std::optional<int> message) { ended = !message.has_value(); });
  Settle();
  EXPECT_EQ(received, Ints{2});
  EXPECT_TRUE(ended);
}

TEST_F(DemultiplexerTest, PublishWaitsForAFullSubscriberUntilThereIsRoom) {
  auto subscription = demultiplexer->Subscribe("slow", Any, 2);
  Publish(1);
  Publish(2);
  Publish(3);
  Settle();
  EXPECT_EQ(outcomes, "ddp");
  EXPECT_EQ(subscription.queued(), 2u) << "never more than the capacity";
  EXPECT_EQ(subscription.TryReceive(), 1);
  EXPECT_EQ(outcomes, "ddp") << "told by an event, not inside the call";
  Settle();
  EXPECT_EQ(outcomes, "ddpt");
  EXPECT_EQ(subscription.TryReceive(), 2);
  EXPECT_EQ(subscription.TryReceive(), 3);
}

TEST_F(DemultiplexerTest, AWaitOfMoreThanASecondIsLoggedOnceWithTheSubscribersName) {
  auto slow = demultiplexer->Subscribe("slow", Any, 1);
  auto fast = demultiplexer->Subscribe("fast", Any, 1);
  Publish(1);
  Publish(2);
  EXPECT_EQ(fast.TryReceive(), 1);  // takes the second message after a moment; the slow one never does
  world.scheduler().RunFor(999ms);
  EXPECT_TRUE(log.lines.empty());
  world.scheduler().RunFor(1min);
  const std::string line = std::string(base::ToString(base::LogLevel::kWarn)) +
                           ": a message has waited 1 s for subscriber 'slow', whose 1 places are full";
  EXPECT_EQ(log.lines, std::vector{line});
}

TEST_F(DemultiplexerTest, AWaitThatEndsWithinASecondIsNotLogged) {
  auto subscription = demultiplexer->Subscribe("s", Any, 1);
  Publish(1);
  Publish(2);
  Publish(3);
  world.scheduler().RunFor(999ms);
  EXPECT_EQ(subscription.TryReceive(), 1);
  EXPECT_EQ(subscription.TryReceive(), 2);
  world.scheduler().RunFor(1min);
  EXPECT_EQ(outcomes, "dpptt");
  EXPECT_EQ(log.lines, std::vector<std::string>{});
}

TEST_F(DemultiplexerTest, OneSlowSubscriberDoesNotKeepTheMessageFromOthers) {
  auto slow = demultiplexer->Subscribe("slow", Any, 1);
  auto fast = demultiplexer->Subscribe("fast", Any, 10);
  Publish(1);
  Publish(2);
  EXPECT_EQ(outcomes, "dp");
  EXPECT_EQ(fast.queued(), 2u);
}

TEST_F(DemultiplexerTest, LivenessDoesNotWaitBehindAFullBulkQueue) {
  auto subscription = demultiplexer->Subscribe("s", Any, 1);
  Publish(1);
  Publish(2);
  Publish(3, Lane::kLiveness);
  EXPECT_EQ(outcomes, "dpd");
  EXPECT_EQ(subscription.TryReceive(), 3) << "liveness first";
  EXPECT_EQ(subscription.TryReceive(), 1);
}

TEST_F(DemultiplexerTest, CancelReleasesBlockedPublishersAndIsIdempotent) {
  auto subscription = demultiplexer->Subscribe("s", Any, 1);
  Publish(1);
  Publish(2);
  subscription.Cancel();
  subscription.Cancel();
  Settle();
  EXPECT_EQ(outcomes, "dpt");
  EXPECT_TRUE(subscription.at_end());
  Publish(3);
  EXPECT_EQ(outcomes, "dptd") << "nobody subscribes any more";
}

TEST_F(DemultiplexerTest, DestroyingASubscriptionReleasesBlockedPublishers) {
  auto subscription = std::make_optional(demultiplexer->Subscribe("s", Any, 1));
  Publish(1);
  Publish(2);
  subscription.reset();
  Settle();
  EXPECT_EQ(outcomes, "dpt");
}

TEST_F(DemultiplexerTest, CloseWakesPublishersAndReceiversWithoutWaitingAndTwice) {
  auto full = demultiplexer->Subscribe("full", Any, 1);
  auto idle = demultiplexer->Subscribe("idle", [](const int&) { return false; });
  bool ended = false;
  idle.Receive([&](std::optional<int> message) { ended = !message.has_value(); });
  Publish(1);
  Publish(2);
  demultiplexer->Close();
  demultiplexer->Close();
  Settle();
  EXPECT_TRUE(demultiplexer->closed());
  EXPECT_TRUE(ended);
  EXPECT_EQ(outcomes, "dpf");
  EXPECT_EQ(full.queued(), 1u) << "no message is enqueued after close";
  Publish(3);
  EXPECT_EQ(outcomes, "dpfc");
}

TEST_F(DemultiplexerTest, PredicatesMayCallBack) {
  Subscription<int> inner;
  auto outer = demultiplexer->Subscribe("outer", [&](const int& message) {
    if (message == 1) {
      inner = demultiplexer->Subscribe("inner", Any);
      base::Handle unused;
      demultiplexer->Publish(7, Lane::kBulk, [](bool) {}, &unused);
    }
    return true;
  });
  Publish(1);
  EXPECT_EQ(outer.TryReceive(), 7);
  EXPECT_EQ(outer.TryReceive(), 1);
  EXPECT_EQ(inner.TryReceive(), 7);
}

TEST_F(DemultiplexerTest, PredicateMayClose) {
  auto subscription = demultiplexer->Subscribe("s", [&](const int&) {
    demultiplexer->Close();
    return true;
  });
  auto second = demultiplexer->Subscribe("second", Any);
  Publish(1);
  EXPECT_EQ(outcomes, "c");
  EXPECT_EQ(subscription.queued(), 0u);
  EXPECT_EQ(second.queued(), 0u);
}

TEST_F(DemultiplexerTest, PredicateThatThrowsCountsAsNoMatch) {
  auto bad = demultiplexer->Subscribe("bad", [](const int&) -> bool { throw std::runtime_error("defect"); });
  auto good = demultiplexer->Subscribe("good", Any);
  Publish(1);
  EXPECT_EQ(outcomes, "d");
  EXPECT_EQ(bad.queued(), 0u);
  EXPECT_EQ(good.queued(), 1u);
}

TEST_F(DemultiplexerTest, ConsumersMayDoAnything) {
  Ints received;
  auto subscription = std::make_unique<Subscription<int>>(demultiplexer->Subscribe("s", Any));
  subscription->ReceiveAll([&](int message) {
    received.push_back(message);
    if (message == 1) Publish(2);
    if (message == 2) subscription.reset();
  });
  Publish(1);
  Settle();
  Publish(3);
  Settle();
  EXPECT_EQ(received, (Ints{1, 2}));
}

TEST_F(DemultiplexerTest, ASubscriptionMayEndWhileMessagesAreQueued) {
  Ints received;
  auto subscription = std::make_unique<Subscription<int>>(demultiplexer->Subscribe("s", Any));
  subscription->ReceiveAll([&](int message) {
    received.push_back(message);
    if (message == 2) subscription.reset();
  });
  for (int i = 1; i <= 5; ++i) Publish(i);
  Settle();
  EXPECT_EQ(received, (Ints{1, 2}));
}

TEST_F(DemultiplexerTest, AWithdrawnPublicationIsNeitherDeliveredNorReported) {
  auto subscription = demultiplexer->Subscribe("s", Any, 1);
  Publish(1);
  Publish(2);
  withdrawals.back().Reset();
  EXPECT_EQ(subscription.TryReceive(), 1);
  EXPECT_EQ(subscription.TryReceive(), std::nullopt);
  Settle();
  EXPECT_EQ(outcomes, "dp");
}

TEST_F(DemultiplexerTest, WithdrawingAfterRoomWasMadeSuppressesTheReport) {
  auto subscription = demultiplexer->Subscribe("s", Any, 1);
  Publish(1);
  Publish(2);
  subscription.TryReceive();
  withdrawals.back().Reset();
  Settle();
  EXPECT_EQ(outcomes, "dp");
}

TEST_F(DemultiplexerTest, SubscriptionsOutliveTheDemultiplexer) {
  auto subscription = demultiplexer->Subscribe("s", Any);
  Publish(1);
  demultiplexer.reset();
  EXPECT_EQ(subscription.TryReceive(), 1);
  EXPECT_TRUE(subscription.at_end());
}

TEST_F(DemultiplexerTest, PublishersThatWaitAreServedInOrder) {
  auto subscription = demultiplexer->Subscribe("s", Any, 1);
  for (int i = 1; i <= 4; ++i) Publish(i);
  Ints received;
  Collect(subscription, received);
  Settle();
  EXPECT_EQ(received, (Ints{1, 2, 3, 4}));
  EXPECT_EQ(outcomes, "dpppttt");
}

// Takes as many as it has room for.
struct Table final : Recipient<int> {
  bool HasRoom() const override { return taken.size() < places; }
  void Take(const int& message) override {
    taken.push_back(message);
    if (on_take) on_take();
  }
  std::size_t places = 1;
  std::vector<int> taken;
  std::function<void()> on_take;
};

TEST_F(DemultiplexerTest, ARecipientTakesMessagesAtOnceWhileItHasRoom) {
  auto subscription = demultiplexer->Subscribe("table", nullptr, 1);
  Table table;
  subscription.DeliverTo(table);
  base::Handle withdraw;
  bool resumed = false;
  const auto publish = [&](int message) {
    return demultiplexer->Publish(message, Lane::kBulk, [&](bool) { resumed = true; }, &withdraw);
  };
  EXPECT_EQ(publish(1), Published::kDone);
  EXPECT_EQ(table.taken, std::vector{1});
  EXPECT_EQ(publish(2), Published::kDone);
  EXPECT_EQ(publish(3), Published::kPending);
  for (std::size_t places = 2; places <= 3; ++places) {
    table.places = places;
    EXPECT_EQ(table.taken.size(), places - 1);
    subscription.Resume();
    world.scheduler().RunFor(1ms);
    EXPECT_EQ(table.taken.size(), places);
  }
  EXPECT_TRUE(resumed);
  EXPECT_EQ(table.taken, (std::vector{1, 2, 3}));
  table.places = 4;
  EXPECT_EQ(publish(4), Published::kDone);
  EXPECT_EQ(table.taken.back(), 4);
}

TEST_F(DemultiplexerTest, ARecipientMayEndEverything) {
  auto subscription = std::make_unique<Subscription<int>>(demultiplexer->Subscribe("table", nullptr, 1));
  auto other = demultiplexer->Subscribe("other", nullptr, 1);
  Table table;
  subscription->DeliverTo(table);
  table.on_take = [&] {
    subscription.reset();
    demultiplexer.reset();
  };
  base::Handle withdraw;
  EXPECT_EQ(demultiplexer->Publish(1, Lane::kBulk, [](bool) {}, &withdraw), Published::kClosed);
  EXPECT_EQ(table.taken, std::vector{1});
  EXPECT_TRUE(other.at_end());
}

}  // namespace
}  // namespace grapevine::comm
