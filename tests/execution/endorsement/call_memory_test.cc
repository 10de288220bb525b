// Any mix of calls stays within the bound on their memory, and every call ends.
#include "endorsement/call_memory.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <list>
#include <memory>
#include <vector>

#include "base/random.h"
#include "endorsement/admission.h"
#include "simulation/scheduler.h"
#include "support/seeds.h"

namespace grapevine::endorsement {
namespace {

using namespace std::chrono_literals;

// Plays calls against the admission of two peers, and keeps its own account of the bytes that they have taken.
class CallMix {
 public:
  static constexpr std::size_t kMiB = std::size_t{1} << 20;
  static constexpr std::size_t kPool = 64 * kMiB;
  static constexpr std::size_t kLargest = 128 * kMiB;
  static constexpr std::size_t kIdlePool = kPool / 100 * CallMemory::kIdlePercent;

  explicit CallMix(std::uint64_t seed) : random_(seed) {
    for (auto& peer : peers_) {
      peer = std::make_unique<Admission>(executor_, metrics_,
                                         AdmissionConfig{.memory_bytes = kPool, .largest_call_bytes = kLargest});
    }
  }

  // Calls arrive in bursts. Nothing has a deadline, so a deadlock leaves calls open.
  void Run(int calls) {
    for (int i = 0; i < calls; ++i) {
      Arrive(RandomCall());
      if (random_.Chance(1, 30)) scheduler_.RunFor(Time(3000));
    }
    scheduler_.RunUntil([this] { return calls_.empty(); }, 10h);
  }

  std::size_t open() const { return calls_.size(); }
  int answered = 0;
  int refused = 0;
  int most_executions = 0;
  std::size_t most_taken = 0;  // by all calls of a peer but the largest of each lane

 private:
  using Kind = AdmittedCall::Kind;
  struct Step {
    std::size_t bytes;
    bool is_kept;
  };
  struct Plan {
    std::size_t peer = 0;
    Kind kind = Kind::kNew;
    std::size_t request = 1000;
    std::vector<Step> steps{};
    std::size_t result = 0;
    base::Duration build{};  // A package is built for so long.
    base::Duration stall{};  // The client does not read for so long.
    bool asks_other = false;
    bool leaves = false;
  };
  struct Call {
    Plan plan;
    std::function<void()> done{};
    std::unique_ptr<AdmittedCall> admitted{};
    std::size_t kept = 0;
    std::size_t passing = 0;
    std::size_t fixed = 0;
    int executions = 0;
    bool is_discarded = false;
    base::Handle pending{};
    base::Handle departure{};
  };

  base::Duration Time(std::uint64_t most) { return std::chrono::milliseconds(random_.Below(most)); }
  std::size_t Size() { return 1 + random_.Below(random_.Chance(1, 3) ? 36 * kMiB : kMiB); }

  Plan RandomCall() {
    Plan plan{.peer = random_.Below(2)};
    const std::size_t bytes = Size();
    switch (random_.Below(5)) {
      case 0:
      case 1:  // a read or a list, which has a large result
        plan.kind = Kind::kEvaluation;
        plan.steps = {{bytes * AdmittedCall::kResultCopies, false}};
        break;
      case 2:  // a package
        plan.kind = Kind::kEndorsement;
        plan.request = bytes;
        plan.build = 1ms + Time(60'000);
        return plan;
      default:  // writes, which the other peer endorses too
        plan.steps.assign(4, {bytes / 4 * AdmittedCall::kResultCopies, true});
        plan.asks_other = true;
    }
    plan.result = bytes;
    if (random_.Chance(1, 10)) plan.stall = 30s;
    plan.leaves = !plan.asks_other && random_.Chance(1, 10);
    return plan;
  }

  void Arrive(const Plan& plan, std::function<void()> done = {}) {
    Call& call = calls_.emplace_back(Call{.plan = plan, .done = std::move(done)});
    const base::ClientPath client = {random_.Below(3), 1, random_.Below(50)};
    call.admitted = std::make_unique<AdmittedCall>(*peers_[plan.peer], client, plan.kind, plan.request);
    if (!call.admitted->CheckLimit()) return End(call, refused);
    if (plan.leaves) call.departure = executor_.After(Time(2000), [this, &call] { End(call, refused); });
    call.admitted->TakeMemory() ? Begin(call) : call.admitted->AwaitMemory([this, &call] { Begin(call); });
  }

  void Begin(Call& call) {
    most_executions = std::max(most_executions, ++call.executions);
    call.is_discarded = false;
    if (call.plan.build == base::Duration::zero()) return Continue(call, 0);
    call.fixed = call.plan.request * AdmittedCall::kProposalCopies;
    call.admitted->KeepMemory(call.fixed);
    Account(call.plan.peer);
    call.pending = executor_.After(call.plan.build, [this, &call] { Answer(call); });
  }

  // The chaincode sends its next message whether or not the peer has memory for it.
  void Continue(Call& call, std::size_t position) {
    call.pending = executor_.After(Time(random_.Chance(1, 50) ? 5000 : 20), [this, &call, position] {
      if (position == call.plan.steps.size()) return Executed(call);
      const auto [bytes, is_kept] = call.plan.steps[position];
      if (!(is_kept ? call.admitted->TakeForKept(bytes) : call.admitted->TakeForPassing(bytes))) {
        call.is_discarded = true;
      }
      if (!call.is_discarded && is_kept) call.kept += bytes;
      if (!call.is_discarded && !is_kept) call.passing = bytes;
      Account(call.plan.peer);
      Continue(call, position + 1);
    });
  }

  void Executed(Call& call) {
    call.kept = call.passing = 0;
    if (call.is_discarded) {
      if (!call.admitted->CheckLimit()) return End(call, refused);
      call.pending = call.admitted->AwaitMemoryAgain([this, &call] { Begin(call); });
      return;
    }
    if (!call.plan.asks_other) return Answer(call);
    call.fixed = call.plan.result / 4 * 4 * 3;
    call.admitted->KeepMemory(call.fixed);
    Account(call.plan.peer);
    Arrive({.peer = 1 - call.plan.peer, .kind = Kind::kEndorsement, .steps = call.plan.steps},
           [this, &call] { Answer(call); });
  }

  void Answer(Call& call) {
    call.fixed = call.plan.result;
    call.admitted->Answered(call.fixed);
    Account(call.plan.peer);
    call.pending = executor_.After(call.plan.stall, [this, &call] { End(call, answered); });
  }

  void End(Call& call, int& count) {
    ++count;
    if (call.done) executor_.Post(std::move(call.done));
    calls_.remove_if([&](const Call& other) { return &other == &call; });
  }

  void Account(std::size_t peer) {
    std::size_t all = 0;
    std::size_t largest[2] = {};
    int huge_executions = 0;
    for (const Call& call : calls_) {
      if (call.plan.peer != peer) continue;
      const std::size_t bytes = call.fixed + call.kept + call.passing;
      ASSERT_LE(bytes, kLargest);
      all += bytes;
      std::size_t& of_lane = largest[call.plan.kind == Kind::kEndorsement ? 1 : 0];
      of_lane = std::max(of_lane, bytes);
      if (call.kept + call.passing > kIdlePool) ++huge_executions;
    }
    ASSERT_LE(huge_executions, 1);
    most_taken = std::max(most_taken, all - largest[0] - largest[1]);
  }

  simulation::Scheduler scheduler_;
  simulation::SimulatedExecutor executor_{scheduler_, 1};
  base::Metrics metrics_;
  base::Random random_;
  std::unique_ptr<Admission> peers_[2];
  std::list<Call> calls_;
};

TEST(CallMemory, AnyMixOfCallsStaysWithinTheBoundAndEnds) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(20)) {
    SCOPED_TRACE(::testing::Message() << "GRAPEVINE_SEED=" << seed);
    CallMix mix(seed);
    mix.Run(300);
    EXPECT_EQ(mix.open(), 0U);
    EXPECT_LE(mix.most_taken, CallMix::kIdlePool + CallMix::kPool / 8);
    EXPECT_EQ(mix.most_executions, 2);
    EXPECT_GT(mix.answered, 5 * mix.refused);
  }
}

TEST(CallMemory, SmallCallsPassLargeOnesWhichExceedThePoolInTheirOrder) {
  constexpr std::size_t kPool = 64 * CallMemory::kSmallCall;
  simulation::Scheduler scheduler;
  simulation::SimulatedExecutor executor(scheduler, 1);
  CallMemory memory(executor, {.pool_bytes = kPool});
  const auto make = [&] { return std::make_unique<MemoryGrant>(memory, CallMemory::Lane::kGateway); };
  const auto stalled = make();
  stalled->Park(kPool);
  auto first = make();
  ASSERT_TRUE(first->TryHold(10 * kPool));
  const auto second = make();
  ASSERT_FALSE(second->TryHold(kPool));
  bool is_granted = false;
  second->Await(kPool, [&] { is_granted = true; });
  EXPECT_TRUE(make()->TryHold(CallMemory::kSmallCall));
  first.reset();
  EXPECT_FALSE(make()->TryHold(kPool)) << "a new call must not pass the one that waits";
  scheduler.RunFor(1ms);
  EXPECT_TRUE(is_granted);
}

TEST(CallMemory, IdleCallsLetOthersExceedThePoolWithinABound) {
  constexpr std::size_t kPool = 100 * CallMemory::kSmallCall;
  simulation::Scheduler scheduler;
  simulation::SimulatedExecutor executor(scheduler, 1);
  CallMemory memory(executor, {.pool_bytes = kPool});
  std::list<MemoryGrant> grants;
  int granted = 0;
  for (int i = 0; i < 3; ++i) {
    grants.emplace_back(memory, CallMemory::Lane::kGateway).Await(kPool + 1, [&] { ++granted; });
  }
  for (int step = 0; step < 5; ++step) {
    scheduler.RunFor(CallMemory::kIdleTime / 2);
    ASSERT_TRUE(grants.front().TryHold(kPool + 1));
  }
  EXPECT_EQ(granted, 1) << "a call that makes steps keeps its right";
  scheduler.RunFor(1h);
  EXPECT_EQ(granted, 2) << "two idle calls would pass the bound";
  EXPECT_TRUE(grants.front().TryHold(kPool + 1)) << "the idle call keeps what it was granted";
  grants.pop_front();
  scheduler.RunFor(1ms);
  EXPECT_EQ(granted, 3);
}

class MemoryRulesTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kMiB = CallMemory::kSmallCall;

  MemoryGrant& Add(const base::ClientPath& client) {
    return grants_.emplace_back(memory_, CallMemory::Lane::kGateway, client);
  }

  simulation::Scheduler scheduler_;
  simulation::SimulatedExecutor executor_{scheduler_, 1};
  CallMemory memory_{executor_, {.pool_bytes = 64 * kMiB, .total_bytes = 128 * kMiB}};
  std::list<MemoryGrant> grants_;
};

TEST_F(MemoryRulesTest, UntakenAnswersStopOnlyTheirOwnClient) {
  constexpr base::ClientPath kSlow = {1, 1, 1};
  Add(kSlow).guess() = AdmittedCall::kLeastGuess;
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(Add(kSlow).TryBegin(0));
  int answered = 0;
  for (MemoryGrant& call : grants_) {
    const auto answer = [&] {
      call.HoldAnswer(kMiB);
      ++answered;
    };
    call.TryHold(4 * kMiB) ? answer() : call.Await(4 * kMiB, answer);
  }
  scheduler_.RunFor(1h);
  EXPECT_NEAR(answered, 28, 4);
  for (const base::ClientPath other : {base::ClientPath{2, 1, 1}, {1, 2, 1}, {1, 1, 2}}) {
    for (const std::size_t bytes : {std::size_t{1000}, 20 * kMiB, 80 * kMiB}) {
      EXPECT_TRUE(MemoryGrant(memory_, CallMemory::Lane::kGateway, other).TryBegin(bytes)) << bytes;
      scheduler_.RunFor(1ms);
    }
  }
  const int before = answered;
  for (int i = 0; i < 10; ++i) grants_.pop_front();
  scheduler_.RunFor(1ms);
  EXPECT_NEAR(answered - before, 10, 4) << "the client goes on as it takes its answers";
}

TEST_F(MemoryRulesTest, AConnectionGoesOnAlthoughItsNeighbourHasFilledTheirHostsShare) {
  for (int i = 0; i < 2; ++i) Add({1, 1, 1}).HoldAnswer(31 * kMiB);
  EXPECT_FALSE(Add({1, 1, 1}).TryBegin(2 * kMiB));
  EXPECT_TRUE(Add({1, 1, 2}).TryBegin(2 * kMiB));
  grants_.back().Hold(2 * kMiB);
  EXPECT_FALSE(Add({1, 1, 3}).TryBegin(2 * kMiB)) << "the host gets one call at a time";
  EXPECT_TRUE(Add({2, 1, 1}).TryBegin(2 * kMiB));
}

TEST_F(MemoryRulesTest, TheLargestCallWaitsUntilThePoolHasShrunk) {
  for (std::uint64_t host = 1; host <= 3; ++host) ASSERT_TRUE(Add({host, 1, 1}).TryBegin(20 * kMiB));
  MemoryGrant largest(memory_, CallMemory::Lane::kGateway, {4, 1, 1});
  ASSERT_FALSE(largest.TryBegin(120 * kMiB));
  bool has_begun = false;
  largest.AwaitBegin(120 * kMiB, [&] { has_begun = true; });
  while (!grants_.empty()) {
    scheduler_.RunFor(CallMemory::kIdleTime / 2);
    EXPECT_FALSE(has_begun);
    EXPECT_FALSE(MemoryGrant(memory_, CallMemory::Lane::kGateway, {5, 1, 1}).TryBegin(2 * kMiB));
    EXPECT_TRUE(MemoryGrant(memory_, CallMemory::Lane::kGateway, {5, 1, 2}).TryBegin(kMiB));
    grants_.pop_front();
  }
  scheduler_.RunFor(1ms);
  EXPECT_TRUE(has_begun);
}

TEST_F(MemoryRulesTest, TheLargestCallDoesNotWaitForIdleCalls) {
  ASSERT_TRUE(Add({1, 1, 1}).TryBegin(60 * kMiB));
  bool has_begun = false;
  Add({2, 1, 1}).AwaitBegin(120 * kMiB, [&] { has_begun = true; });
  scheduler_.RunFor(CallMemory::kIdleTime + 1ms);
  EXPECT_TRUE(has_begun);
}

}  // namespace
}  // namespace grapevine::endorsement
