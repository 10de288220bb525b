// How calls share a chaincode that works on one step at a time, and how much memory they may hold.
#include "endorsement/admission.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <list>
#include <memory>

#include "endorsement/recorded_channel.h"

namespace grapevine::endorsement::testing {
namespace {

class AdmissionTest : public ::testing::Test {
 protected:
  // Its callers make one call after the other. Each call has `steps` steps, and writes `bytes` in the first one.
  // That one costs what a proposal does, and each further one `cost`.
  struct Client {
    base::ClientPath path;
    std::size_t steps = 1;
    std::size_t cost = StepCost::kProposal;
    std::size_t bytes = 0;
    base::Duration pause{};  // If set, each step waits so long for something outside, and needs no processor.
    AdmittedCall::Kind kind = AdmittedCall::Kind::kNew;
    base::Duration work{};  // If set, each step takes the processor so long, whatever its estimated cost.

    std::size_t calls = 0;
    std::size_t running = 0;
    std::size_t most_running = 0;
    std::size_t most_ahead = 0;  // steps at the chaincode that one of its own had to wait for
    base::Duration longest_call{};
  };

  void Start(Client& client, int callers) {
    for (int i = 0; i < callers; ++i) Call(callers_.emplace_back(client));
  }
  void RunFor(std::chrono::milliseconds time) { world_.scheduler.RunFor(time); }

  static constexpr std::size_t kMemory = std::size_t{64} << 20;
  SimulatedWorld world_;
  Admission admission_{world_.executor, world_.metrics, {.memory_bytes = kMemory, .processors = 2}};

 private:
  struct Caller {
    Client& client;
    std::unique_ptr<AdmittedCall> call{};
    std::size_t step = 0;
    base::SteadyTime begun{};
    base::Handle pending{};
  };

  void Call(Caller& caller) {
    caller.call = std::make_unique<AdmittedCall>(admission_, caller.client.path, caller.client.kind, 1000);
    caller.step = 0;
    caller.begun = world_.executor.Now();
    const auto begin = [this, &caller] {
      caller.client.most_running = std::max(caller.client.most_running, ++caller.client.running);
      Step(caller);
    };
    caller.call->TakeMemory() ? begin() : caller.call->AwaitMemory(begin);
  }

  void Step(Caller& caller) {
    Client& client = caller.client;
    if (caller.step == 1) caller.call->AddMemory(client.bytes);
    if (caller.step++ == client.steps) {
      ++client.calls;
      client.longest_call = std::max(client.longest_call, world_.executor.Now() - caller.begun);
      --client.running;
      caller.call->Answered(0);
      return Call(caller);
    }
    if (caller.step == 1 ? caller.call->TakeFirstTurn() : caller.call->TakeTurn(client.cost)) return Work(caller);
    auto turn = caller.call->AwaitTurn([this, &caller] { Work(caller); });
    caller.pending = std::move(turn);
  }

  void Work(Caller& caller) {
    const base::SteadyTime now = world_.executor.Now();
    base::Duration time = caller.client.pause;
    if (time == base::Duration::zero()) {
      while (!busy_until_.empty() && busy_until_.front() <= now) busy_until_.pop_front();
      caller.client.most_ahead = std::max(caller.client.most_ahead, busy_until_.size());
      const std::size_t cost = caller.step == 1 ? StepCost::kProposal : caller.client.cost;
      busy_until_.push_back((busy_until_.empty() ? now : busy_until_.back()) +
                            std::max<base::Duration>(caller.client.work, std::chrono::microseconds(cost)));
      time = busy_until_.back() - now;
    }
    caller.pending = world_.executor.After(time, [this, &caller] { Step(caller); });
  }

  std::deque<base::SteadyTime> busy_until_;
  std::list<Caller> callers_;
};

TEST_F(AdmissionTest, ALightClientWaitsForFewStepsOfAHeavyOne) {
  Client heavy{.path = {1, 1, 1}, .steps = 5, .cost = StepCost::kQuery};
  Client light{.path = {1, 1, 2}, .steps = 2, .cost = StepCost::kRequest};
  Start(heavy, 50);
  RunFor(std::chrono::milliseconds(500));
  EXPECT_EQ(heavy.most_ahead, 49U) << "a client that is alone is not held back";
  Start(light, 1);
  RunFor(std::chrono::milliseconds(100));
  light.most_ahead = 0;
  heavy.calls = 0;
  RunFor(std::chrono::milliseconds(1000));
  EXPECT_LE(light.most_ahead, 7U) << "4 steps of queries fill the turns, or 7 beginnings";
  EXPECT_GT(light.calls, 200U);
  EXPECT_GT(heavy.calls, 380U) << "alone it would make 444";
}

TEST_F(AdmissionTest, CallsWithLargeResultsBeginOneAfterTheOther) {
  Client heavy{.path = {1, 1, 1}, .bytes = std::size_t{1} << 20};
  Client light{.path = {1, 1, 2}, .cost = StepCost::kRequest};
  Start(heavy, 20);
  Start(light, 1);
  RunFor(std::chrono::milliseconds(100));
  light.most_ahead = 0;
  RunFor(std::chrono::milliseconds(100));
  EXPECT_EQ(light.most_ahead, 1U);
}

TEST_F(AdmissionTest, OnASlowProcessorAReadWaitsForOneLargeWrite) {
  Client heavy{.path = {1, 1, 1}, .bytes = std::size_t{4} << 20, .work = std::chrono::milliseconds(40)};
  Client light{.path = {1, 1, 2}, .kind = AdmittedCall::Kind::kEvaluation};
  Start(heavy, 20);
  Start(light, 1);
  RunFor(std::chrono::milliseconds(2000));
  light.longest_call = {};
  heavy.calls = 0;
  RunFor(std::chrono::milliseconds(4000));
  EXPECT_LE(light.longest_call / std::chrono::milliseconds(1), 41);
  EXPECT_GE(heavy.calls, 90U) << "alone it would make 100";
}

TEST_F(AdmissionTest, ReadsAndEndorsementsDoNotStarveEachOther) {
  constexpr std::chrono::milliseconds kPause(300);
  Client reads{.path = {1, 1, 1}, .bytes = 1U << 20, .pause = kPause, .kind = AdmittedCall::Kind::kEvaluation};
  Client writes{.path = {1, 1, 1}, .bytes = 4U << 20, .pause = kPause};
  Start(reads, 100);
  Start(writes, 100);
  RunFor(std::chrono::milliseconds(3100));
  EXPECT_GE(reads.running, 7U);
  EXPECT_GE(writes.running, 5U);
  EXPECT_LE(reads.running + 4 * writes.running, 50U) << "a third of the memory for each kind";
}

TEST_F(AdmissionTest, ARequestLargerThanTheMemoryRunsAloneBesideReads) {
  Client reads{.path = {1, 1, 1}, .kind = AdmittedCall::Kind::kEvaluation};
  Start(reads, 3);
  AdmittedCall first(admission_, {1, 1, 1}, AdmittedCall::Kind::kNew, kMemory + 1);
  AdmittedCall second(admission_, {2, 2, 2}, AdmittedCall::Kind::kNew, kMemory + 1);
  ASSERT_TRUE(first.TakeMemory());
  ASSERT_FALSE(second.TakeMemory());
  bool has_begun = false;
  second.AwaitMemory([&] { has_begun = true; });
  RunFor(std::chrono::milliseconds(1500));
  EXPECT_FALSE(has_begun);
  EXPECT_GT(reads.calls, 5000U);
  first.Answered(0);
  RunFor(std::chrono::milliseconds(1));
  EXPECT_TRUE(has_begun);
}

TEST_F(AdmissionTest, EndorsementsForOthersGetFourTimesTheTurns) {
  Client own{.path = {1, 1, 1}};
  Client other_peer{.path = {2, 2, 2}, .kind = AdmittedCall::Kind::kEndorsement};
  Start(own, 100);
  Start(other_peer, 100);
  RunFor(std::chrono::milliseconds(200));
  own.calls = other_peer.calls = 0;
  RunFor(std::chrono::milliseconds(1000));
  EXPECT_NEAR(static_cast<double>(own.calls), 800, 40);
  EXPECT_NEAR(static_cast<double>(other_peer.calls), 3200, 40);
}

TEST_F(AdmissionTest, ChaincodesThatWaitForSomethingElseRunSideBySide) {
  Client first{.path = {1, 1, 1}, .pause = std::chrono::milliseconds(500)};
  Client second{.path = {2, 2, 2}, .pause = std::chrono::milliseconds(500)};
  Start(first, 100);
  Start(second, 100);
  RunFor(std::chrono::milliseconds(2000));
  first.calls = 0;
  RunFor(std::chrono::milliseconds(2000));
  EXPECT_EQ(first.calls, 400U);
}

TEST_F(AdmissionTest, AFarChaincodeServesThousandsOfSharedCallsASecond) {
  Client first{.path = {1, 1, 1}, .pause = std::chrono::milliseconds(10)};
  Client second{.path = {1, 1, 2}, .pause = std::chrono::milliseconds(10)};
  Start(first, 50);
  Start(second, 50);
  RunFor(std::chrono::milliseconds(1000));
  first.calls = second.calls = 0;
  RunFor(std::chrono::milliseconds(1000));
  EXPECT_NEAR(static_cast<double>(first.calls + second.calls), 2692, 100) << "7 turns of 2.6 ms at a time";
}

TEST_F(AdmissionTest, ABurstOfLargeResultsRunsAFewAtATime) {
  Client client{.path = {1, 1, 1}, .steps = 2, .cost = 5000, .bytes = std::size_t{6} << 20};
  Start(client, 400);
  EXPECT_EQ(client.running, 33U + 5) << "half of the pool, and half of the reserve";
  RunFor(std::chrono::milliseconds(500));
  client.most_running = 0;
  RunFor(std::chrono::milliseconds(5000));
  EXPECT_EQ(client.most_running, 6U);
  EXPECT_GT(client.calls, 500U);
}

TEST_F(AdmissionTest, CallsThatHangDoNotKeepWhatWasGuessed) {
  Client client{.path = {1, 1, 1}, .pause = std::chrono::hours(1)};
  Start(client, 100);
  RunFor(std::chrono::milliseconds(7000));
  EXPECT_EQ(client.running, 100U);
}

TEST_F(AdmissionTest, SubmissionsNeverWaitAndTakeRoomFromLargeCalls) {
  std::list<AdmittedCall> submissions;
  for (int i = 0; i < 40; ++i) {
    EXPECT_TRUE(submissions.emplace_back(admission_, base::ClientPath{1, 0, 1}, AdmittedCall::Kind::kSubmit, 1U << 20)
                    .TakeMemory());
  }
  const auto begins = [this](std::uint64_t connection, std::size_t bytes) {
    return AdmittedCall(admission_, {1, 1, connection}, AdmittedCall::Kind::kNew, bytes).TakeMemory();
  };
  AdmittedCall exceeding(admission_, {1, 1, 1}, AdmittedCall::Kind::kNew, 1U << 20);
  EXPECT_TRUE(exceeding.TakeMemory());
  EXPECT_FALSE(begins(2, 1U << 20));
  EXPECT_TRUE(begins(2, 1000));
  submissions.clear();
  EXPECT_TRUE(begins(2, 1U << 20));
}

}  // namespace
}  // namespace grapevine::endorsement::testing
