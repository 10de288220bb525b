// The account of memory decides as a naive copy of its rules does, which adds everything up for each question.
#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <memory>
#include <optional>

#include "base/random.h"
#include "endorsement/call_memory.h"
#include "simulation/scheduler.h"
#include "support/seeds.h"

namespace grapevine::endorsement {
namespace {

class NaiveAccount {
 public:
  explicit NaiveAccount(std::uint64_t seed) : random_(seed) {}

  void Step() {
    if (calls_.size() < 3 || (calls_.size() < 40 && random_.Chance(1, 3))) {
      Arrive();
    } else {
      Advance(std::next(calls_.begin(), static_cast<std::ptrdiff_t>(random_.Below(calls_.size()))));
    }
    Settle(random_.Chance(1, 20) ? CallMemory::kIdleTime : base::Duration());
  }

  // Ends one call after the other, but never one that waits.
  void Drain() {
    while (!calls_.empty()) {
      const auto running = std::ranges::find(calls_, false, &Call::waits);
      ASSERT_NE(running, calls_.end()) << "all calls wait for each other";
      calls_.erase(running);
      Settle({});
    }
  }

  int refusals = 0;

 private:
  using Place = MemoryGrant::Place;
  using Lane = CallMemory::Lane;
  static constexpr std::size_t kPool = 32 * CallMemory::kSmallCall;

  struct Call {
    Lane lane;
    base::ClientPath client;
    std::unique_ptr<MemoryGrant> grant;
    std::size_t bytes = 0;
    std::size_t wanted = 0;
    bool has_begun = false;
    bool waits = false;
    bool is_parked = false;
    bool is_answered = false;
  };

  std::size_t Free(Place place) const {
    std::size_t left = place == Place::kPool ? kPool : kPool / CallMemory::kReserveDivisor;
    for (const Call& call : calls_) left -= call.grant->place() == place ? std::min(left, call.bytes) : 0;
    return left;
  }

  // The levels from 0 on are the host, the identity and the connection.
  bool IsWithinShares(const Call& asking, Place place, std::size_t first_level = 0) const {
    constexpr std::size_t kMultiples[] = {8, 4, 1};
    for (std::size_t level = first_level; level < 3; ++level) {
      std::size_t bytes = 0;
      for (const Call& call : calls_) {
        const bool is_in_group =
            call.lane == asking.lane &&
            std::equal(call.client.begin(), call.client.begin() + level + 1, asking.client.begin());
        const bool is_in_part = (call.grant->place() == Place::kReserve) == (place == Place::kReserve);
        if (is_in_group && is_in_part && (call.is_answered || !asking.has_begun)) bytes += call.bytes;
      }
      if (bytes > kMultiples[level] * Free(place)) return false;
    }
    return true;
  }

  bool MayHave(const Call& asking) const {
    for (const Call& call : calls_) {
      if (&call == &asking) break;
      if (!asking.has_begun && !call.has_begun && call.lane == asking.lane && call.client == asking.client)
        return false;
    }
    if (asking.grant->place() == Place::kBeyond) return true;
    for (const Place place : {Place::kPool, Place::kReserve}) {
      const std::size_t own = asking.grant->place() == place ? asking.bytes : 0;
      const bool has_size = place == Place::kPool || asking.wanted <= CallMemory::kSmallCall;
      if (has_size && asking.wanted <= Free(place) + own && IsWithinShares(asking, place)) return true;
    }
    return IsWithinShares(asking, Place::kPool, 2) && std::ranges::none_of(calls_, [&](const Call& call) {
             return call.grant->place() == Place::kBeyond && (call.lane == asking.lane || !call.is_parked);
           });
  }

  std::size_t Size() { return 1 + random_.Below(random_.Chance(1, 3) ? kPool : CallMemory::kSmallCall); }

  void Arrive() {
    const Lane lane = random_.Chance(1, 4) ? Lane::kEndorser : Lane::kGateway;
    const base::ClientPath client = {random_.Below(2), random_.Below(2), random_.Below(3)};
    Call& call = calls_.emplace_back(lane, client, std::make_unique<MemoryGrant>(memory_, lane, client));
    call.grant->guess() = 1;
    Ask(call, Size());
  }

  void Ask(Call& call, std::size_t bytes) {
    call.wanted = bytes;
    const auto granted = [&call] {
      call.bytes = call.wanted;
      call.has_begun = true;
      call.waits = call.is_parked = false;
    };
    const bool is_expected = MayHave(call);
    ASSERT_EQ(call.has_begun ? call.grant->TryHold(bytes) : call.grant->TryBegin(bytes), is_expected);
    if (is_expected) return granted();
    ++refusals;
    call.waits = true;
    call.has_begun ? call.grant->Await(bytes, granted) : call.grant->AwaitBegin(bytes, granted);
  }

  void Advance(std::list<Call>::iterator call) {
    if (call->waits || call->is_answered) {
      if (random_.Chance(1, 3)) calls_.erase(call);
      return;
    }
    if (random_.Chance(1, 2)) return Ask(*call, call->bytes + Size());
    call->bytes /= 4;
    call->is_parked = true;
    call->is_answered = random_.Chance(2, 3);
    call->is_answered ? call->grant->HoldAnswer(call->bytes) : call->grant->Park(call->bytes);
  }

  void Settle(base::Duration time) {
    scheduler_.RunFor(time + std::chrono::microseconds(1));
    std::size_t held = 0;
    for (const Call& call : calls_) {
      held += call.bytes;
      EXPECT_FALSE(call.waits && MayHave(call)) << "a call waits although the rules let it go on";
    }
    EXPECT_EQ(memory_.held(), held);
    EXPECT_EQ(memory_.waiting(), static_cast<std::size_t>(std::ranges::count(calls_, true, &Call::waits)));
  }

  simulation::Scheduler scheduler_;
  simulation::SimulatedExecutor executor_{scheduler_, 1};
  base::Random random_;
  CallMemory memory_{executor_, {.pool_bytes = kPool}};
  std::list<Call> calls_;
};

TEST(CallMemory, DecidesAsANaiveModelDoes) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(10)) {
    SCOPED_TRACE(::testing::Message() << "GRAPEVINE_SEED=" << seed);
    NaiveAccount account(seed);
    for (int step = 0; step < 600 && !HasFailure(); ++step) account.Step();
    account.Drain();
    EXPECT_GT(account.refusals, 0);
  }
}

}  // namespace
}  // namespace grapevine::endorsement
