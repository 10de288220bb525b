// The one account of the memory that a peer's calls hold. It has these rules:
//
// 1. A call is granted memory before it keeps bytes. Otherwise a burst of calls could end the process.
// 2. A new call begins only while its client holds no more than its share (client_shares.h). So no client keeps the
//    others out, and the calls that have begun have room to grow.
// 3. A call that has begun gets more only while the answers that its client has not taken are within that share. So
//    what waits for a slow client stops only that client. The client's other bytes do not count here, because calls
//    that wait for each other's memory would never go on.
// 4. Small calls have a reserve beside the pool, so that large calls do not hold them up.
// 5. One call that does not fit may exceed the pool, and waiting calls get that right in turn. So every call goes on
//    at last, whatever other connections hold. While that call awaits another peer or its client, one call of the other
//    lane may exceed the pool too, because two gateways can need each other's Endorser service.
// 6. The pool shrinks so that it stays within a total with the exceeding calls. An exceeding call waits until the other
//    calls have made that room. So the largest call fits into the peer's limit, however many calls are running.
// 7. No other client waits for memory that has been idle for kIdleTime, as in a debugger, a build or a slow client,
//    because that can last for hours. Rule 6 then does not apply, and an exceeding call that is idle moves into the
//    pool, up to kIdlePercent of its size.
//
// Blocks, gossip and probes are outside the account, and never wait for it.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <list>
#include <memory>
#include <optional>

#include "base/executor.h"
#include "base/handle.h"
#include "endorsement/client_shares.h"

namespace grapevine::endorsement {

// One executor. It must outlive its grants, and `executor` must outlive it.
class CallMemory {
 public:
  enum class Lane : std::uint8_t { kGateway, kEndorser };

  struct Limits {
    std::size_t pool_bytes = 0;
    std::size_t total_bytes = std::numeric_limits<std::size_t>::max();
  };

  // Calls up to this size may use the reserve, which has an eighth of the pool's size.
  static constexpr std::size_t kSmallCall = std::size_t{1} << 20;
  static constexpr std::size_t kReserveDivisor = 8;
  static constexpr base::Duration kIdleTime = std::chrono::seconds(1);
  static constexpr std::size_t kIdlePercent = 150;

  // `changed`, which may be null, runs whenever held() or waiting() may have changed.
  CallMemory(base::Executor& executor, Limits limits, std::function<void()> changed = {});

  std::size_t held() const { return held_; }
  std::size_t waiting() const { return waiting_calls_; }
  // Returns a flag that is set while the pool holds more than its size. Any thread may read it.
  std::shared_ptr<const std::atomic<bool>> overdrawn_flag() const { return is_overdrawn_; }

 private:
  friend class MemoryGrant;

  // What the calls of a lane have beside the pool.
  struct LaneState {
    MemoryGrant* exceeding = nullptr;
    bool is_idle = false;  // Neither the exceeding call, nor a call that it waits for, has made a step for kIdleTime.
    base::Handle idle_timer;
  };

  std::size_t FreeInPool() const;
  std::size_t FreeInReserve() const;
  // Returns what the pool and the exceeding calls that are not idle hold.
  std::size_t CountedInTotal() const;
  // Returns whether a call of `lane` may begin to exceed the pool, if it is next in line.
  bool IsOpen(const LaneState& lane) const;
  void RestartIdleTime(LaneState& lane);
  void ServeSoon();
  void Serve();
  void NoteChange();

  base::Executor& executor_;
  const Limits limits_;
  const std::function<void()> changed_;
  ClientShares clients_;
  std::size_t held_ = 0;
  std::size_t pooled_ = 0;
  std::size_t reserved_ = 0;
  std::array<LaneState, 2> lanes_;
  // These are the waiting calls that have begun, and each client's oldest new call. The first one has waited longest.
  std::list<MemoryGrant*> line_;
  std::size_t waiting_calls_ = 0;
  bool is_serving_soon_ = false;
  const std::shared_ptr<std::atomic<bool>> is_overdrawn_ = std::make_shared<std::atomic<bool>>(false);
  base::Lifetime lifetime_;
};

// What one call holds. Destroying it gives that back, and cancels its wait. The executor is that of its account.
class MemoryGrant {
 public:
  enum class Place : std::uint8_t { kPool, kReserve, kBeyond };

  // A client has separate shares in the two lanes.
  MemoryGrant(CallMemory& memory, CallMemory::Lane lane, base::ClientPath client = {});
  ~MemoryGrant();
  MemoryGrant(const MemoryGrant&) = delete;
  MemoryGrant& operator=(const MemoryGrant&) = delete;

  // These ask for the first memory of a call: `bytes`, or the guess for its client if that is more. The guess may
  // change while the call waits. `granted` runs in a later event, and may destroy any grant.
  bool TryBegin(std::size_t bytes);
  void AwaitBegin(std::size_t bytes, base::Task granted);
  // These ask for `bytes` in all, for a call that has begun. TryHold changes nothing if it returns false.
  bool TryHold(std::size_t bytes);
  void Await(std::size_t bytes, base::Task granted);
  void CancelWait();
  // Holds `bytes` even if there is no room, because they are fewer than before or have arrived already.
  void Hold(std::size_t bytes);
  // Gives back what the call holds beyond `bytes`.
  void Shrink(std::size_t bytes);
  // Works like Hold, for a call that now only awaits another peer, an orderer or a build.
  void Park(std::size_t bytes);
  // Works like Park, for an answer that the client has not taken yet.
  void HoldAnswer(std::size_t bytes);

  std::size_t bytes() const { return bytes_; }
  Place place() const { return place_; }
  // Returns what the client's next call is likely to need. It begins as kSmallCall, and the owner keeps it up to date.
  std::size_t& guess() { return client_.guess; }

 private:
  friend class CallMemory;

  enum class Wait : std::uint8_t {
    kNone,
    kToBegin,
    kToGrow,
    kForRoom,  // It exceeds the pool already, and waits by rule 6.
  };

  std::size_t Wanted() const;
  // Returns whether `bytes` fit into the pool or the reserve, instead of what the call holds now. An exceeding call
  // also needs room in its shares, or exceeding would be a way around them.
  bool Fits(Place place, std::size_t bytes) const;
  // Returns where the rules let a new or a growing call hold `bytes`, if no other call were waiting.
  std::optional<Place> FindPlace(std::size_t bytes, Wait request) const;
  bool TryTake(std::size_t bytes, Wait request);
  void Force(std::size_t bytes, bool may_begin_to_exceed);
  void Set(std::size_t bytes, Place place, bool is_answer = false);
  void LeaveLine();
  // Ends the wait, and runs its task.
  void Resume();

  CallMemory& memory_;
  CallMemory::LaneState& lane_;
  ClientShares::Client& client_;
  Place place_ = Place::kPool;
  std::size_t bytes_ = 0;
  bool is_parked_ = false;
  bool is_answer_ = false;

  Wait wait_ = Wait::kNone;
  std::size_t wanted_ = 0;
  base::Task granted_;
  std::optional<std::list<MemoryGrant*>::iterator> in_line_;
  std::list<MemoryGrant*>::iterator in_new_calls_;  // It is valid while the call waits to begin.
};

}  // namespace grapevine::endorsement
