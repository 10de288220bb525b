// Slow links, and orderers that trickle or stay silent (docs/protocol/ordering-service.md#slow-orderers).
#include <gtest/gtest.h>

#include "delivery/deliver_client_world.h"

namespace grapevine::delivery {
namespace {

class SlowOrdererTest : public ::testing::Test, public DeliverClientWorld {
 protected:
  // Returns the index of the source.
  std::size_t Connect(const char* consensus, int count) {
    consensus_type = consensus;
    for (int i = 0; i < count; ++i) AddOrderer();
    Start();
    RunFor(5s);
    std::size_t source = 0;
    while (hosts.at(source)->endpoint() != client->state().endpoint) ++source;
    return source;
  }
  // Orders a block, at which the source's stream fails once.
  void EndStreamOf(std::size_t source) {
    orderers[source]->Behave({.lies = {{1, base::Bytes(std::string("no block"))}}});
    chain.Order();
    ASSERT_TRUE(RunUntil([&] { return client->state().failures == 1; }, 1s));
    orderers[source]->Behave({});
  }
  void Throttle(std::size_t orderer, std::uint64_t rate) {
    world.network().SetLink(*hosts[orderer], host, {.bytes_per_second = rate});
  }
  void UseSlowLine() { world.network().AddSite({&host}, {.download = 20'000, .upload = 20'000, .latency = 20ms}); }
  bool CompletesWithin(base::Duration limit) {
    return RunUntil([&] { return Complete(); }, limit);
  }
};

TEST_F(SlowOrdererTest, ASlowBlockIsNotCensorship) {
  UseSlowLine();
  Connect("BFT", 4);
  chain.Order(1, 2'000'000);
  RunFor(25s);
  EXPECT_FALSE(client->state().suspicion);
  EXPECT_FALSE(client->state().has_all);
  EXPECT_EQ(client->state().orderers_height, 2U);
  EXPECT_NEAR(static_cast<double>(client->state().bytes_per_second), 19'000, 2000);
  EXPECT_TRUE(CompletesWithin(100s));
  EXPECT_EQ(client->state().last_failure, "");
}

TEST_F(SlowOrdererTest, ALongBacklogIsNotCensorship) {
  UseSlowLine();
  Connect("BFT", 4);
  chain.Order(40, 50'000);
  EXPECT_TRUE(CompletesWithin(125s));
  EXPECT_EQ(client->state().last_failure, "");
}

TEST_F(SlowOrdererTest, AShareOfALineBelowTheLowestRateIsNotCensorship) {
  world.network().AddSite({&host}, {.download = base::kLowestRate / 2, .upload = 20'000, .latency = 20ms});
  Connect("BFT", 4);
  chain.Order(1, 200'000);
  EXPECT_TRUE(CompletesWithin(125s));
  EXPECT_EQ(client->state().last_failure, "");
}

TEST_F(SlowOrdererTest, ATricklingSourceLosesATrialAfterTheCensorshipTimeout) {
  options.config.block_censorship_timeout = 10s;
  Throttle(Connect("BFT", 4), base::kLowestRate / 2);
  chain.Order(1, 1'000'000);
  EXPECT_TRUE(CompletesWithin(12s));
  RunFor(6s);
  EXPECT_EQ(Failures("slow"), 1U);
}

TEST_F(SlowOrdererTest, ASourceThatStopsInTheMiddleOfABlockIsAccused) {
  const std::size_t source = Connect("BFT", 4);
  Throttle(source, base::kLowestRate / 2);
  chain.Order(1, 1'000'000);
  RunFor(2s);
  hosts[source]->executor().Pause();
  dialer.refuses = true;  // so that no trial ends the wait
  EXPECT_TRUE(RunUntil([&] { return Failures("censorship") == 1; }, 33s));
}

TEST_F(SlowOrdererTest, AnEndlessMessageDoesNotHideCensorship) {
  const std::size_t source = Connect("BFT", 4);
  Throttle(source, 3 * base::kLowestRate);
  orderers[source]->Behave({.lies = {{1, base::Bytes(std::string(2'000'000, 'x'))}}});
  chain.Order();
  EXPECT_TRUE(CompletesWithin(33s));
  RunFor(8s);
  EXPECT_EQ(Failures("slow"), 1U);
  EXPECT_NE(client->state().endpoint, hosts[source]->endpoint());
}

TEST_F(SlowOrdererTest, AFasterOrdererWins) {
  const std::size_t source = Connect("etcdraft", 2);
  Throttle(source, 10'000);
  Throttle(1 - source, 100'000);
  chain.Order(1, 2'000'000);
  EXPECT_TRUE(CompletesWithin(60s));
  EXPECT_EQ(Failures("slow"), 1U);
}

TEST_F(SlowOrdererTest, AForgedBlockWinsNoTrial) {
  const std::size_t source = Connect("etcdraft", 2);
  Throttle(source, 10'000);
  chain.Order(1, 600'000);
  orderers[1 - source]->Behave({.lies = {{1, chain.ForgedBlock(1)}}});
  EXPECT_TRUE(CompletesWithin(65s));
  EXPECT_EQ(sink.refused, 1U);
  EXPECT_EQ(client->state().last_failure, "");
}

TEST_F(SlowOrdererTest, ASilentOrdererIsLeftWhenPeersAreAhead) {
  orderers[Connect("etcdraft", 3)]->Behave({.withholds_from = 1});
  chain.Order(5, 100);
  EXPECT_FALSE(CompletesWithin(2min));
  client->SetPeersHeight(chain.height());
  EXPECT_TRUE(CompletesWithin(2s));
}

TEST_F(SlowOrdererTest, AFrozenRivalDoesNotHoldUpATrial) {
  const std::size_t source = Connect("etcdraft", 3);
  orderers[source]->Behave({.withholds_from = 1});
  hosts[(source + 1) % 3]->executor().Pause();
  chain.Order(5, 100);
  client->SetPeersHeight(chain.height());
  EXPECT_TRUE(CompletesWithin(3s));
}

TEST_F(SlowOrdererTest, ARivalThatFailsIsReplacedWithoutAPause) {
  const std::size_t source = Connect("etcdraft", 3);
  orderers[source]->Behave({.withholds_from = 1});
  orderers[(source + 1) % 3]->Behave({.status = DeliverStatus::kServiceUnavailable});
  chain.Order(5, 100);
  client->SetPeersHeight(chain.height());
  EXPECT_TRUE(CompletesWithin(2s));
}

TEST_F(SlowOrdererTest, RivalsAreDialledInTurnIfNoOrdererAnswers) {
  Connect("etcdraft", 3);
  for (simulation::Host* orderer : hosts) orderer->executor().Pause();
  ASSERT_TRUE(RunUntil([&] { return dialer.attempts.size() == 3; }, 10s));
  EXPECT_GE(dialer.attempts[2].at - dialer.attempts[1].at, dialer.attempts[1].timeout);
}

TEST_F(SlowOrdererTest, ASilentDialAfterAnEndedStreamGetsARival) {
  const std::size_t source = Connect("etcdraft", 2);
  hosts[1 - source]->executor().Pause();
  EndStreamOf(source);
  EXPECT_TRUE(CompletesWithin(2s));
}

TEST_F(SlowOrdererTest, ADialAfterAFailedDialGetsNoRival) {
  EndStreamOf(Connect("etcdraft", 2));
  for (simulation::Host* orderer : hosts) orderer->executor().Pause();
  ASSERT_TRUE(RunUntil([&] { return Failures("dial") == 1; }, 5s));
  dialer.attempts.clear();
  ASSERT_TRUE(RunUntil([&] { return Failures("dial") == 2; }, 5s));
  EXPECT_EQ(dialer.attempts.size(), 1U);
}

TEST_F(SlowOrdererTest, AFrozenByzantineSourceIsLeftWithoutAnAccusation) {
  hosts[Connect("BFT", 4)]->executor().Pause();
  chain.Order(5, 100);
  EXPECT_TRUE(CompletesWithin(3s));
  EXPECT_EQ(Failures("censorship"), 0U);
}

TEST_F(SlowOrdererTest, AFrozenSourceIsLeftAlthoughNoPeerIsAhead) {
  hosts[Connect("etcdraft", 3)]->executor().Pause();
  RunFor(20s);
  chain.Order(5, 100);
  EXPECT_TRUE(CompletesWithin(3s));
}

TEST_F(SlowOrdererTest, ALineOf64KilobitsIsNoSilence) {
  world.network().AddSite({&host}, {.download = 8000, .upload = 8000, .latency = 50ms});
  Connect("etcdraft", 3);
  chain.Order(4, 50'000);
  client->SetPeersHeight(chain.height());
  EXPECT_TRUE(CompletesWithin(29s));
  EXPECT_EQ(client->state().last_failure, "");
}

TEST_F(SlowOrdererTest, APeerIsRefusedOnlyIfEveryOrdererSaysSo) {
  for (int i = 0; i < 3; ++i) AddOrderer();
  for (const auto& orderer : orderers) orderer->Behave({.status = DeliverStatus::kForbidden});
  orderers[0]->Behave({.status = DeliverStatus::kServiceUnavailable});
  chain.Order();
  Start();
  const auto is_refused = [&] { return client->is_refused(); };
  EXPECT_FALSE(RunUntil(is_refused, 5s));
  orderers[0]->Behave({.status = DeliverStatus::kForbidden});
  EXPECT_TRUE(RunUntil(is_refused, 1min));
  orderers[0]->Behave({});
  EXPECT_TRUE(RunUntil([&] { return Complete() && !is_refused(); }, 5min));
}

TEST_F(SlowOrdererTest, AFalseHeightAccusesNoOrderer) {
  Connect("etcdraft", 3);
  client->SetPeersHeight(1'000'000);
  for (int i = 0; i < 80; ++i) {
    chain.Order();
    RunFor(7s);
  }
  EXPECT_TRUE(Complete());
  EXPECT_EQ(client->state().last_failure, "");
  EXPECT_LE(dialer.attempts.size(), 20U);
}

TEST_F(SlowOrdererTest, PeersThatAreAheadEndALongPause) {
  AddOrderer();
  chain.Order();
  options.gives_up = true;
  dialer.refuses = true;
  Start();
  RunFor(30min);
  const auto attempts_in_five_minutes = [&](std::uint64_t height) {
    dialer.attempts.clear();
    for (int i = 0; i < 150; ++i) {
      client->SetPeersHeight(height);
      RunFor(2s);
    }
    return dialer.attempts.size();
  };
  EXPECT_LE(attempts_in_five_minutes(1), 1U);
  EXPECT_EQ(attempts_in_five_minutes(2), 30U);
  EXPECT_TRUE(ended.empty()) << "only the time that was really paused counts";
}

TEST_F(SlowOrdererTest, CatchingUpIsNotFallingBehind) {
  options.gives_up = true;
  UseSlowLine();
  chain.Order(60, 50'000);
  Connect("etcdraft", 1);
  const auto falls_behind = [&] { return client->state().is_falling_behind; };
  for (int i = 0; i < 20; ++i) {
    chain.Order(1, 50'000);
    EXPECT_FALSE(RunUntil(falls_behind, 5s));
  }
  for (int i = 0; i < 50; ++i) {
    chain.Order(1, 50'000);
    RunFor(1s);
  }
  EXPECT_TRUE(falls_behind());
}

TEST_F(SlowOrdererTest, ASlowBlockCountsAsLateWhenItHasArrived) {
  options.gives_up = true;
  UseSlowLine();
  Connect("etcdraft", 1);
  const auto falls_behind = [&] { return client->state().is_falling_behind; };
  chain.Order(1, 200'000);
  EXPECT_FALSE(RunUntil(falls_behind, 1min)) << "10 s are not late";
  chain.Order(1, 500'000);
  EXPECT_TRUE(RunUntil(falls_behind, 30s));
  EXPECT_TRUE(Complete());
}

TEST_F(SlowOrdererTest, ALeaderAsksForTheNewestHeaderOnlyWhileBlocksArrive) {
  options.gives_up = true;
  Connect("etcdraft", 1);
  RunFor(10min);
  EXPECT_EQ(dialer.attempts.size(), 1U);
  for (int i = 0; i < 60; ++i) {
    chain.Order();
    RunFor(5s);
  }
  EXPECT_EQ(dialer.attempts.size(), 1U + 5U);
}

}  // namespace
}  // namespace grapevine::delivery
