// What a single call holds at each of its steps, and when it must wait.
#include <gtest/gtest.h>

#include <memory>

#include "endorsement/admission.h"
#include "simulation/scheduler.h"

namespace grapevine::endorsement {
namespace {

using namespace std::chrono_literals;

class AdmittedCallTest : public ::testing::Test {
 protected:
  using Kind = AdmittedCall::Kind;
  using CallPtr = std::unique_ptr<AdmittedCall>;
  static constexpr std::size_t kMiB = std::size_t{1} << 20;
  static constexpr std::size_t kAllTurns = 2 * StepCost::kTurnsPerProcessor;

  CallPtr Make(Kind kind = Kind::kNew, std::size_t bytes = 0, std::uint64_t host = 1) {
    return std::make_unique<AdmittedCall>(admission_, base::ClientPath{host, 1, 1}, kind, bytes);
  }
  CallPtr Begin(Kind kind = Kind::kNew, std::size_t bytes = 0) {
    CallPtr call = Make(kind, bytes);
    EXPECT_TRUE(call->TakeMemory());
    return call;
  }
  base::Handle WaitForTurn(AdmittedCall& call) {
    EXPECT_FALSE(call.TakeTurn(kAllTurns));
    return call.AwaitTurn([this] { ++granted_; });
  }
  std::size_t Held() {
    return static_cast<std::size_t>(metrics_.GetGauge("grapevine_admission_memory_bytes", "").value());
  }
  std::int64_t Waiting(const char* resource) {
    return metrics_.GetGauge("grapevine_admission_waiting_calls", "", {{"resource", resource}}).value();
  }
  std::size_t NextGuess() {
    const std::size_t before = Held();
    const CallPtr call = Begin();
    return Held() - before;
  }

  simulation::Scheduler scheduler_;
  simulation::SimulatedExecutor executor_{scheduler_, 1};
  base::Metrics metrics_;
  Admission admission_{executor_, metrics_, {.memory_bytes = 64 * kMiB, .processors = 2}};
  int granted_ = 0;
};

TEST_F(AdmittedCallTest, AConnectionsSmallCallsAndOtherPeersPassItsLargeCalls) {
  const CallPtr large = Begin(Kind::kNew, 15 * kMiB);
  EXPECT_FALSE(Make(Kind::kNew, kMiB / 2)->TakeMemory());
  EXPECT_FALSE(Make(Kind::kEvaluation, kMiB / 2)->TakeMemory());
  EXPECT_TRUE(Make(Kind::kEvaluation, AdmittedCall::kSmallRequest)->TakeMemory());
  EXPECT_TRUE(Make(Kind::kNew)->TakeMemory());
  EXPECT_TRUE(Make(Kind::kEndorsement, kMiB)->TakeMemory());
}

TEST_F(AdmittedCallTest, HoldsItsGuessThenItsNeedAndAtLastItsResponse) {
  for (const Kind kind : {Kind::kNew, Kind::kEvaluation}) {
    CallPtr call = Begin(kind, 1000);
    call->AddMemory(500);
    EXPECT_EQ(Held(), CallMemory::kSmallCall);
    call->KeepMemory(300);
    EXPECT_EQ(Held(), CallMemory::kSmallCall);
    scheduler_.RunFor(AdmittedCall::kLongestGuess);
    EXPECT_EQ(Held(), 300U);
    call->KeepMemory(200);
    EXPECT_EQ(Held(), 200U);
    call->Answered(10);
    call->AddMemory(kMiB);
    EXPECT_EQ(Held(), 10U);
    call.reset();
    EXPECT_EQ(Held(), 0U);
  }
}

TEST_F(AdmittedCallTest, TheGuessRisesAtOnceAndFallsByAQuarter) {
  const CallPtr large = Begin();
  large->AddMemory(8 * kMiB);
  EXPECT_EQ(Held(), 8 * kMiB);
  EXPECT_EQ(NextGuess(), 8 * kMiB);
  large->Answered(0);
  Begin()->Answered(0);
  Make()->Answered(0);
  Begin(Kind::kNew, 2 * kMiB)->Answered(0);
  EXPECT_EQ(NextGuess(), 6 * kMiB) << "neither a call that never began nor a large request counts";
  scheduler_.RunFor(AdmittedCall::kLongestGuess);
  EXPECT_EQ(Held(), 0U);
}

TEST_F(AdmittedCallTest, ASmallCallNeedsNoTimer) {
  for (const Kind kind : {Kind::kNew, Kind::kEvaluation}) {
    for (int i = 0; i < 20; ++i) Begin(kind)->Answered(0);
    const CallPtr call = Begin(kind);
    EXPECT_EQ(Held(), AdmittedCall::kLeastGuess);
    EXPECT_EQ(scheduler_.pending(), 0U);
  }
}

TEST_F(AdmittedCallTest, AClientsGuessIsForgottenAfterItsLastCall) {
  Begin()->AddMemory(8 * kMiB);
  EXPECT_EQ(NextGuess(), 8 * kMiB);
  scheduler_.RunFor(2 * base::FairQueue::kClientMemory);
  EXPECT_EQ(NextGuess(), CallMemory::kSmallCall);
}

TEST_F(AdmittedCallTest, AHugeCallLetsTheNextBeginOnceItWaitsOrIsAnswered) {
  for (const auto release : {&AdmittedCall::KeepMemory, &AdmittedCall::Answered}) {
    const CallPtr huge = Begin(Kind::kNew, 100 * kMiB);
    const CallPtr calls[] = {Make(Kind::kNew, 20 * kMiB, 2), Make(Kind::kNew, 20 * kMiB, 3)};
    for (const CallPtr& call : calls) {
      ASSERT_FALSE(call->TakeMemory());
      call->AwaitMemory([this] { ++granted_; });
    }
    EXPECT_EQ(Waiting("memory"), 2);
    calls[0]->Answered(0);
    (*huge.*release)(10 * kMiB);
    scheduler_.RunFor(1ms);
    EXPECT_EQ(std::exchange(granted_, 0), 1);
    EXPECT_EQ(Held(), 90 * kMiB);
    scheduler_.RunFor(3s);
  }
}

TEST_F(AdmittedCallTest, ADestroyedCallLeavesBothQueues) {
  const CallPtr rival = Make(Kind::kNew, 0, 2);
  const CallPtr huge = Begin(Kind::kNew, 100 * kMiB);
  ASSERT_TRUE(huge->TakeTurn(kAllTurns));
  CallPtr call = Make(Kind::kNew, kMiB);
  ASSERT_FALSE(call->TakeMemory());
  call->AwaitMemory([this] { ++granted_; });
  const base::Handle wait = WaitForTurn(*call);
  ASSERT_EQ(Waiting("memory") + Waiting("turn"), 2);
  call.reset();
  EXPECT_EQ(Waiting("memory") + Waiting("turn"), 0);
}

TEST_F(AdmittedCallTest, IsInUseDuringACallAndShortlyAfterItsBeginning) {
  Make();
  EXPECT_TRUE(admission_.is_in_use());
  CallPtr call = Make();
  scheduler_.RunFor(base::FairQueue::kClientMemory);
  EXPECT_TRUE(admission_.is_in_use());
  call.reset();
  EXPECT_FALSE(admission_.is_in_use());
}

TEST_F(AdmittedCallTest, TurnsLimitNeitherALoneClientNorSubmissions) {
  const CallPtr first = Make();
  ASSERT_TRUE(first->TakeTurn(kAllTurns));
  EXPECT_TRUE(Make()->TakeTurn(kAllTurns));
  const CallPtr rival = Make(Kind::kNew, 0, 2);
  ASSERT_TRUE(first->TakeTurn(kAllTurns));
  EXPECT_TRUE(first->TakeFirstTurn()) << "it keeps the turn that it has";
  EXPECT_FALSE(Make()->TakeFirstTurn());
  const CallPtr submission = Make(Kind::kSubmit);
  submission->Charge(1);
  EXPECT_TRUE(submission->TakeTurn(kAllTurns));
  first->Answered(0);
  EXPECT_TRUE(Make()->TakeFirstTurn());
  scheduler_.RunFor(1ms);
  EXPECT_EQ(scheduler_.pending(), 0U) << "the turn's timer is cancelled";
}

TEST_F(AdmittedCallTest, AHandleCancelsOnlyTheWaitThatItBelongsTo) {
  const CallPtr calls[] = {Make(), Make(), Make(), Make(Kind::kNew, 0, 2)};
  ASSERT_TRUE(calls[0]->TakeTurn(kAllTurns));
  base::Handle cancelled = WaitForTurn(*calls[1]);
  base::Handle wait = WaitForTurn(*calls[2]);
  wait = WaitForTurn(*calls[2]);
  EXPECT_EQ(Waiting("turn"), 2);
  cancelled.Reset();
  scheduler_.RunFor(19ms);
  EXPECT_EQ(granted_, 0);
  scheduler_.RunFor(2ms);
  EXPECT_EQ(granted_, 1);
  EXPECT_EQ(Waiting("turn"), 0);
  wait.Reset();
  EXPECT_FALSE(Make()->TakeTurn(1));
  scheduler_.RunFor(20ms);
  EXPECT_TRUE(Make()->TakeTurn(1));
}

TEST_F(AdmittedCallTest, AChargeCountsOnlyWhileClientsCompete) {
  const CallPtr early = Make();
  early->Charge(100 * kAllTurns);
  const CallPtr late = Make(Kind::kNew, 0, 2);
  late->Charge(10 * kAllTurns);
  ASSERT_TRUE(early->TakeTurn(kAllTurns));
  ASSERT_TRUE(late->TakeTurn(kAllTurns));
  const CallPtr next[] = {Make(Kind::kNew, 0, 2), Make()};
  std::string order;
  ASSERT_FALSE(next[0]->TakeTurn(kAllTurns));
  const base::Handle first = next[0]->AwaitTurn([&] { order += "late "; });
  ASSERT_FALSE(next[1]->TakeTurn(kAllTurns));
  const base::Handle second = next[1]->AwaitTurn([&] { order += "early "; });
  late->EndTurn();
  early->EndTurn();
  scheduler_.RunFor(1s);
  EXPECT_EQ(order, "early late ");
}

}  // namespace
}  // namespace grapevine::endorsement
