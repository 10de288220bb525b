// The serving state of one channel, as its own height and those of orderers and other peers change.
#include "node/serving/serving_rule.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "simulation/world.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;

// The ledger is new, and has the 100 blocks of its chain.
class ServingRuleTest : public ::testing::Test {
 protected:
  // Calls `step` and updates the rule once a second, and returns the name of the last state.
  std::string After(base::Duration time, const std::function<void()>& step = [] {}) {
    for (; time > 0s; time -= 1s) {
      world_.scheduler().RunFor(1s);
      step();
      heights_.Update(facts_.stored, facts_.progress.validated, peers_);
      status_ = rule_.Update(executor_.Now(), facts_);
    }
    return NameOf(status_.state);
  }
  void Reach(std::uint64_t height) { facts_.stored = facts_.progress.validated = height; }
  base::Handle Ask(std::function<void(base::Result<std::uint64_t>)> done) {
    ++queries_;
    return executor_.After(10ms, [this, done = std::move(done)] { done(chain_); });
  }
  void LoseOrderers() { chain_ = base::Fail(base::ErrorCode::kUnavailable, "connection refused"); }

  simulation::World world_{1};
  base::Executor& executor_ = world_.AddHost("peer").environment().executor;
  base::Result<std::uint64_t> chain_ = 100;
  int queries_ = 0;
  PeerHeights peers_;
  ChainHeights heights_{executor_, [this](auto done) { return Ask(std::move(done)); }};
  ServingRule rule_{{}, heights_, executor_.Now()};
  ServingFacts facts_{.progress = {.validated = 100}, .stored = 100, .is_new_ledger = true};
  ServingStatus status_;
};

TEST_F(ServingRuleTest, ANewLedgerServesOnlyAtTheEndThatTheChainHasByThen) {
  Reach(13);
  EXPECT_EQ(After(1min, [&] { Reach(facts_.stored + 1); }), "catchingUp");
  EXPECT_FALSE(status_.is_stuck);
  chain_ = 200;
  Reach(100);
  EXPECT_EQ(After(2s), "catchingUp");
  Reach(199);
  EXPECT_EQ(After(1s), "connecting");
  Reach(200);
  facts_.fetches_private_data = true;
  EXPECT_EQ(After(1min), "connecting");
  facts_.fetches_private_data = false;
  EXPECT_EQ(After(1min), "serving");
  EXPECT_EQ(queries_, 2);
}

TEST_F(ServingRuleTest, ARestoredLedgerWithoutOrderersRecoversButDelaysNoOtherChannel) {
  facts_.is_restored = true;
  LoseOrderers();
  EXPECT_EQ(After(1min), "recovering");
  EXPECT_THAT(status_.reason, ::testing::HasSubstr("no orderer or serving peer has told the chain's height"));
  EXPECT_TRUE(status_.is_stuck);
}

TEST_F(ServingRuleTest, ARefusedPeerLeavesServiceOnlyBehindASibling) {
  ASSERT_EQ(After(5s), "serving");
  LoseOrderers();
  const auto refuse = [&] { heights_.UpdateRefusal(true, facts_.stored, peers_); };
  peers_ = {.greatest = 150, .second_greatest = 150, .sibling = 100, .serving_sibling = 100};
  EXPECT_EQ(After(5min, refuse), "serving") << "its whole organisation is refused";
  peers_.serving_sibling = 101;
  EXPECT_EQ(After(3s, refuse), "stalled");
  peers_ = {};
  EXPECT_EQ(After(5min, refuse), "stalled") << "the sibling no longer talks to it";
  Reach(101);
  EXPECT_EQ(After(1s, refuse), "serving");
}

TEST_F(ServingRuleTest, WithoutOrderersANewLedgerNeedsAnEstablishedPeer) {
  LoseOrderers();
  EXPECT_EQ(After(10min), "connecting");
  EXPECT_THAT(status_.reason, ::testing::HasSubstr("connection refused"));
  EXPECT_TRUE(status_.is_stuck);
  peers_.most_established = 150;
  EXPECT_EQ(After(1min), "catchingUp");
  Reach(150);
  EXPECT_EQ(After(1s), "serving");
}

TEST_F(ServingRuleTest, OneLowHeightIsNotTheChainsEnd) {
  LoseOrderers();
  peers_ = {.greatest = 5000, .second_greatest = 100, .most_established = 100};
  EXPECT_EQ(After(15s), "connecting");
  chain_ = 100;
  peers_.second_greatest = peers_.most_established = 5000;
  EXPECT_EQ(After(1min), "catchingUp");
}

TEST_F(ServingRuleTest, OrderersAndOrganisationsThatAreDownOnlyDelayARestart) {
  LoseOrderers();
  facts_.is_new_ledger = false;
  facts_.unknown_organizations = "Org2MSP";
  EXPECT_EQ(After(9s), "catchingUp");
  EXPECT_EQ(After(10s), "connecting");
  EXPECT_EQ(After(1s), "serving");
}

TEST_F(ServingRuleTest, ARestartWaitsForTheChainsEndWhileBlocksArrive) {
  facts_.is_new_ledger = false;
  chain_ = 1000;
  EXPECT_EQ(After(5min, [&] { Reach(facts_.stored + 1); }), "catchingUp");
  EXPECT_EQ(After(30s), "serving");
}

TEST_F(ServingRuleTest, ARestartAsksAgainAtTheEndThatItWasTold) {
  facts_.is_new_ledger = false;
  chain_ = 130;
  After(29s, [&] { Reach(facts_.stored + 1); });
  chain_ = 230;
  Reach(130);
  EXPECT_EQ(After(2s), "catchingUp");
  Reach(230);
  EXPECT_EQ(After(1s), "serving");
}

TEST_F(ServingRuleTest, QueriesAboutASiblingAreNoRoundsOfCatchingUp) {
  facts_.is_new_ledger = false;
  chain_ = 1000;
  peers_.serving_sibling = 5000;
  After(1min, [&] { Reach(facts_.stored + 1); });
  EXPECT_GT(queries_, 3);
  EXPECT_TRUE(heights_.is_gaining());
}

TEST_F(ServingRuleTest, ASteadyLagOnlyDelaysARestart) {
  facts_.is_new_ledger = false;
  const auto grow = [&] {
    Reach(facts_.stored + 1);
    chain_ = facts_.stored + 30;
  };
  EXPECT_NE(After(50s, grow), "serving");
  EXPECT_EQ(After(1min, grow), "serving");
}

TEST_F(ServingRuleTest, TwoPeersThatLoseTheOrderersDoNotKeepEachOtherReady) {
  ASSERT_EQ(After(2s), "serving");
  LoseOrderers();
  peers_ = {.greatest = 160, .second_greatest = 100, .serving_sibling = 160};
  EXPECT_EQ(After(45s), "stalled");
  peers_.half_of_others = 100;
  EXPECT_EQ(After(1s), "serving") << "another organisation contradicts the sibling";
}

TEST_F(ServingRuleTest, OnlyAServingSiblingThatIsFarAheadKeepsTheEndpointHidden) {
  chain_ = peers_.serving_sibling = 1000;
  After(1min);
  EXPECT_FALSE(status_.needs_endpoint);
  peers_ = {};
  EXPECT_EQ(After(1s), "catchingUp");
  EXPECT_TRUE(status_.needs_endpoint);
}

TEST_F(ServingRuleTest, PrivateDataThatNoSiblingGivesPublishesTheEndpoint) {
  chain_ = peers_.serving_sibling = 1000;
  facts_.awaits_private_data = true;
  After(1min, [&] { Reach(facts_.stored + 1); });
  EXPECT_FALSE(status_.needs_endpoint);
  EXPECT_EQ(After(2s, [&] { ++facts_.stored; }), "catchingUp");
  EXPECT_TRUE(status_.needs_endpoint);
}

TEST_F(ServingRuleTest, LoadNeitherEndsServingNorPreventsItsReturn) {
  ASSERT_EQ(After(2s), "serving");
  chain_ = facts_.stored = 10'000;
  peers_.serving_sibling = 100;
  EXPECT_EQ(After(10min), "serving");
  facts_.exclusion = "the certificate is revoked";
  EXPECT_EQ(After(1s), "stalled");
  facts_.peer_fault = "the disk is full";
  EXPECT_EQ(After(1s), "peerFault");
  facts_.refusal = ServingState::kDisputed;
  EXPECT_EQ(After(1s), "disputed");
  facts_.refusal.reset();
  facts_.peer_fault = facts_.exclusion = "";
  EXPECT_EQ(After(1s), "serving");
}

TEST_F(ServingRuleTest, APeerMustKeepUpWithItsSiblingInTimeAndNotInBlocks) {
  ASSERT_EQ(After(2s), "serving");
  peers_.serving_sibling = 600;
  std::uint64_t own_rate = 50;
  const auto grow = [&] {
    peers_.second_greatest = peers_.serving_sibling += 50;
    Reach(facts_.stored + own_rate);
  };
  EXPECT_EQ(After(5min, grow), "serving");
  own_rate = 1;
  EXPECT_EQ(After(25s, grow), "stalled");
  EXPECT_EQ(After(5min, grow), "stalled");
  peers_.serving_sibling = 0;
  EXPECT_EQ(After(1s), "serving") << "the sibling is gone";
  EXPECT_EQ(queries_, 1);
}

TEST_F(ServingRuleTest, AStalledPeerReturnsOnlyWellBelowTheDelayThatStalledIt) {
  ASSERT_EQ(After(2s), "serving");
  peers_.serving_sibling = 100;
  std::uint64_t delay = 40;  // The chain grows by one block a second.
  const auto grow = [&] {
    peers_.second_greatest = ++peers_.serving_sibling;
    Reach(std::max(facts_.stored, peers_.serving_sibling - delay));
  };
  ASSERT_EQ(After(1min, grow), "stalled");
  delay = 18;
  EXPECT_EQ(After(1min, grow), "stalled");
  delay = 10;
  EXPECT_EQ(After(1s, grow), "serving");
}

TEST_F(ServingRuleTest, AfterAFaultAPeerReturnsOnlyNearItsSibling) {
  ASSERT_EQ(After(2s), "serving");
  facts_.peer_fault = "the disk is full";
  peers_.second_greatest = peers_.serving_sibling = 200;
  ASSERT_EQ(After(1s), "peerFault");
  facts_.peer_fault.clear();
  EXPECT_EQ(After(2s), "catchingUp");
  Reach(190);
  EXPECT_EQ(After(1s), "serving");
}

TEST_F(ServingRuleTest, OrderersThatReturnRefuteASiblingsClaim) {
  ASSERT_EQ(After(2s), "serving");
  LoseOrderers();
  peers_.serving_sibling = 5000;
  ASSERT_EQ(After(1min), "stalled");
  chain_ = 100;
  EXPECT_EQ(After(15s), "serving");
}

TEST_F(ServingRuleTest, OneClaimCountsOnlyIfNothingContradictsIt) {
  peers_.serving_sibling = peers_.most_established = UINT64_MAX;
  EXPECT_EQ(After(2min), "serving");
  LoseOrderers();
  peers_.second_greatest = 100;
  EXPECT_EQ(After(2min), "serving");
  peers_.second_greatest = 0;
  EXPECT_EQ(After(31s), "stalled");
}

TEST_F(ServingRuleTest, TheFirstEndIsTheOrderersFirstAnswerOrElseThatOfMostPeers) {
  Reach(10);
  LoseOrderers();
  peers_.greatest = peers_.most_established = 5000;
  After(2s);
  peers_ = {};
  After(1min);
  EXPECT_EQ(heights_.first_end(), 5000U) << "peers that are gone have still been right";
  EXPECT_FALSE(heights_.is_first_end_certain());
  chain_ = 100;
  After(30s);
  chain_ = 200;
  Reach(100);
  After(15s);
  EXPECT_EQ(std::pair(heights_.first_end(), heights_.end()), (std::pair<std::uint64_t, std::uint64_t>(100, 200)));
  EXPECT_TRUE(heights_.is_first_end_certain());
}

TEST_F(ServingRuleTest, TwoPeersCorrectAFirstEndThatALaggingOrdererHasTold) {
  Reach(10);
  After(2s);
  ASSERT_EQ(heights_.first_end(), 100U);
  peers_.second_greatest = peers_.most_established = 165;
  After(1s);
  peers_.second_greatest = peers_.most_established = 170;
  After(1s);
  EXPECT_EQ(heights_.first_end(), 165U);
}

}  // namespace
}  // namespace grapevine::node
