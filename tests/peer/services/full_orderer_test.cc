// Bursts of envelopes at orderers that limit their streams.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <list>
#include <optional>
#include <string>

#include "services/broadcast/submission.h"
#include "services/endorse_world.h"

namespace grapevine::services {
namespace {

using base::StatusCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class FullOrderer : public ::testing::Test {
 protected:
  GivenOrderer& AddOrderer() {
    GivenOrderer& orderer = orderers_.emplace_back(world_.AddHost("orderer" + std::to_string(orderers_.size())));
    service_.orderers.push_back(orderer.address());
    return orderer;
  }
  // Returns the first of four.
  GivenOrderer& AddByzantineOrderers() {
    service_.is_byzantine = true;
    while (orderers_.size() < 4) AddOrderer();
    return orderers_.front();
  }
  // Each submission is destroyed when it ends, as in the gateway.
  void Submit(std::size_t count = 1, std::size_t bytes = 10) {
    for (std::size_t i = 0; i < count; ++i) {
      std::optional<Submission>& submission = submissions_.emplace_back();
      const auto ended = [this, &submission](const base::Result<BroadcastAnswer>& answer) {
        if (answer && answer->status == common::SUCCESS) ++successes_;
        if (!answer) failure_ = answer.error();
        submission.reset();
      };
      submission.emplace(peer_.environment(), links_, service_, base::Bytes(std::string(bytes, 'x')), ended, 0,
                         std::nullopt);
    }
  }
  void RunFor(base::Duration time) { world_.scheduler().RunFor(time); }

  simulation::World world_{1};
  simulation::Host& peer_ = world_.AddHost("peer");
  simulation::OrdererDialer dialer_{peer_};
  std::list<GivenOrderer> orderers_;
  OrderingService service_;
  OrdererLinks links_{peer_.environment(), dialer_};
  std::list<std::optional<Submission>> submissions_;
  std::size_t successes_ = 0;
  std::optional<base::Error> failure_;
};

TEST_F(FullOrderer, ABurstLosesNothingAndOrdersNothingTwice) {
  for (int i = 0; i < 2; ++i) AddOrderer();
  for (GivenOrderer& orderer : orderers_) {
    orderer.places = 8;
    orderer.delay = 20ms;
  }
  Submit(200);
  RunFor(5s);
  EXPECT_EQ(successes_, 200U);
  EXPECT_GT(orderers_.front().refusals, 0U);
  EXPECT_EQ(orderers_.front().envelopes.size() + orderers_.back().envelopes.size(), 200U);
}

TEST_F(FullOrderer, AByzantineBurstReachesItsQuorums) {
  AddByzantineOrderers();
  for (GivenOrderer& orderer : orderers_) {
    orderer.places = 8;
    orderer.delay = 20ms;
  }
  Submit(100);
  RunFor(5s);
  EXPECT_EQ(successes_, 100U);
  for (const GivenOrderer& orderer : orderers_) EXPECT_LE(orderer.envelopes.size(), 100U);
}

TEST_F(FullOrderer, AnotherOrdererIsAskedWithoutAPause) {
  GivenOrderer& full = AddOrderer();
  full.refusal = GivenOrderer::Full();
  AddOrderer();
  Submit(20);
  RunFor(1s);
  EXPECT_EQ(successes_, 20U);
  EXPECT_LE(full.refusals, 20U);
}

TEST_F(FullOrderer, OnlyTheFullOneIsAskedAgain) {
  GivenOrderer& full = AddOrderer();
  full.refusal = GivenOrderer::Full();
  GivenOrderer& uncertain = AddOrderer();
  uncertain.status = common::SERVICE_UNAVAILABLE;
  Submit();
  RunFor(2s);
  full.refusal.reset();
  RunFor(1s);
  EXPECT_EQ(successes_, 1U);
  EXPECT_EQ(uncertain.envelopes.size(), 1U);
}

TEST_F(FullOrderer, TheRepeatsSlowDownAndEnd) {
  GivenOrderer& orderer = AddOrderer();
  orderer.refusal = GivenOrderer::Full();
  Submit();
  RunFor(links_.config().answer_timeout - 1s);
  EXPECT_FALSE(failure_);
  RunFor(2s);
  ASSERT_TRUE(failure_);
  EXPECT_EQ(failure_->code, base::ErrorCode::kExhausted);
  EXPECT_THAT(failure_->message, HasSubstr("BroadcastPreAuth"));
  EXPECT_LT(orderer.refusals, 50U);
}

TEST_F(FullOrderer, AMessageThatIsTooLargeIsNotRepeated) {
  GivenOrderer& orderer = AddOrderer();
  orderer.refusal = {StatusCode::kResourceExhausted, "grpc: received message larger than max", ""};
  Submit();
  RunFor(1s);
  EXPECT_TRUE(failure_);
  EXPECT_EQ(orderer.refusals, 1U);
}

TEST_F(FullOrderer, AFullRequestPoolIsAskedAgain) {
  GivenOrderer& first = AddByzantineOrderers();
  for (GivenOrderer* const orderer : {&first, &orderers_.back()}) {
    orderer->status = common::SERVICE_UNAVAILABLE;
    orderer->info = "failed to submit request: acquiring semaphore for request: id: context deadline exceeded";
  }
  Submit();
  RunFor(1s);
  first.status = common::SUCCESS;
  RunFor(1s);
  EXPECT_EQ(successes_, 1U);
}

TEST_F(FullOrderer, ACopyThatComesAfterItsBlockCountsOnlyIfAnotherWasTaken) {
  GivenOrderer& first = AddByzantineOrderers();
  for (GivenOrderer& orderer : orderers_) {
    orderer.status = common::SERVICE_UNAVAILABLE;
    orderer.info = "failed to submit request: request already processed";
  }
  Submit();
  RunFor(1s);
  EXPECT_TRUE(failure_);
  first.status = common::SUCCESS;
  first.delay = 100ms;
  Submit();
  RunFor(1s);
  EXPECT_EQ(successes_, 1U);
}

TEST_F(FullOrderer, SlowUploadsLeaveMostPlacesToOtherClients) {
  GivenOrderer& orderer = AddOrderer();
  world_.network().SetLink(peer_, orderer.host(), {.bytes_per_second = 1'000'000});
  Submit(70, 100'000);
  RunFor(10s);
  EXPECT_EQ(successes_, 70U);
  EXPECT_LE(orderer.most_unread, 20U);
}

TEST_F(FullOrderer, AFarOrdererGetsHundredsOfEnvelopesInARoundTripButNotAll) {
  GivenOrderer& orderer = AddOrderer();
  world_.network().SetLink(peer_, orderer.host(), {.latency_min = 40ms, .latency_max = 40ms});
  orderer.delay = 10ms;
  Submit();
  RunFor(1s);
  Submit(1000);
  RunFor(110ms);  // These are two round trips.
  EXPECT_EQ(successes_, 1001U);
  EXPECT_EQ(orderer.most_open, 625U);
}

TEST_F(FullOrderer, AByzantineOrdererThatLagsGetsItsCopiesUnlessTheyAreStale) {
  GivenOrderer& slow = AddByzantineOrderers();
  constexpr std::size_t kBytes = 2UL << 20;  // Four of them fill what an orderer gets at a time.
  slow.delay = 1500ms;
  Submit(12, kBytes);
  RunFor(1s);
  EXPECT_EQ(successes_, 12U);
  RunFor(10s);
  EXPECT_EQ(slow.envelopes.size(), 8U);
}

TEST(FullOrdererAtGateway, TheClientLearnsTheCauseBeforeItsDeadline) {
  EndorseWorld world;
  world.AddOrderer().refusal = GivenOrderer::Full();
  const ClientCall call(world.connection->Open("/gateway.Gateway/Submit", {.metadata = {}, .timeout = 2s}),
                        base::Bytes(world.SubmitRequest()), 1);
  world.world.scheduler().RunFor(3s);
  EXPECT_EQ(call.code(), StatusCode::kUnavailable);
  EXPECT_THAT(ErrorDetailsOf(call.end().value()), ElementsAre(HasSubstr("it is full")));
}

TEST(FullOrdererAtGateway, NoDetourThroughASiblingBegins) {
  EndorseWorld world({.broadcast_timeout = 8s});
  GivenOrderer& orderer = world.AddOrderer();
  orderer.refusal = GivenOrderer::Full();
  const FabricPeer& sibling = world.AddFabricPeer("fabric", 4);
  const auto call = world.CallFor(7s, "Submit", world.SubmitRequest());
  EXPECT_THAT(sibling.asked, IsEmpty());
  world.world.scheduler().RunFor(2s);
  EXPECT_THAT(call->messages(), ElementsAre("answer of fabric"));
  orderer.refusal.reset();
  EXPECT_EQ(world.CallFor(1s, "Submit", world.SubmitRequest())->code(), StatusCode::kOk);
  EXPECT_EQ(orderer.envelopes.size(), 1U);
}

TEST(FullOrdererAtRelay, AnEnvelopeIsRepeated) {
  RelayWorld world(1);
  world.orderers[0]->refusal = GivenOrderer::Full();
  const auto sender = world.Send(world.Envelope(world.user));
  world.Run(2s);
  world.orderers[0]->refusal.reset();
  world.Run(1s);
  EXPECT_THAT(sender->heard(), ElementsAre("SUCCESS"));
}

}  // namespace
}  // namespace grapevine::services
