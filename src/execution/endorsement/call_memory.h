// Bounds the memory of the calls in progress, without a deadlock
// (docs/internals/design.md#why-do-calls-neither-exceed-their-memory-nor-deadlock).
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>

#include "base/executor.h"
#include "base/handle.h"

namespace grapevine::endorsement {

// Calls share a pool. One call that does not fit may exceed the pool by any amount, and the calls that wait get that
// right in the order of their arrival. So every call goes on at last, whatever the others hold.
//
// A gateway's call may need the Endorser service of a peer whose gateway needs this peer's. So while the exceeding call
// only awaits another peer or its client, one call of the other lane may exceed the pool, too.
//
// One executor. It must outlive its grants, and `executor` must outlive it.
class CallMemory {
 public:
  enum class Lane : std::uint8_t { kGateway, kEndorser };

  // Calls up to this size share a further eighth of the pool, so that large ones do not hold them up.
  static constexpr std::size_t kSmallCall = std::size_t{1} << 20;
  // An exceeding call that has made no step for so long moves into the pool, so that the next one may exceed it. Such
  // calls may fill the pool up to kIdlePercent of its size.
  static constexpr base::Duration kIdleTime = std::chrono::seconds(1);
  static constexpr std::size_t kIdlePercent = 150;

  class Grant;

  CallMemory(base::Executor& executor, std::size_t pool_bytes) : executor_(executor), pool_bytes_(pool_bytes) {}

  std::size_t waiting() const { return waiting_.size(); }
  // Returns a flag that is set while the pool holds more than its size. Any thread may read it.
  std::shared_ptr<const std::atomic<bool>> overdrawn_flag() const { return is_overdrawn_; }

 private:
  // What the calls of a lane have beside the pool.
  struct LaneState {
    Grant* exceeding = nullptr;
    std::size_t waiting = 0;
    bool is_idle = false;  // The exceeding call has made no step for kIdleTime.
    base::Handle idle_timer;
  };

  // Returns whether a call of `lane` may begin to exceed the pool, if it is next in line.
  bool IsOpen(const LaneState& lane) const;
  const LaneState& OtherThan(const LaneState& lane) const { return lanes_[&lane == lanes_.data() ? 1 : 0]; }
  void ServeSoon();
  void Serve();

  base::Executor& executor_;
  const std::size_t pool_bytes_;
  std::size_t pooled_ = 0;
  std::size_t pooled_small_ = 0;  // the part of `pooled_` that small calls hold
  std::array<LaneState, 2> lanes_;
  std::list<Grant*> waiting_;  // the oldest first
  bool is_serving_soon_ = false;
  const std::shared_ptr<std::atomic<bool>> is_overdrawn_ = std::make_shared<std::atomic<bool>>(false);
  base::Lifetime lifetime_;
};

// What one call holds. Destroying it gives that back, and cancels its wait.
class CallMemory::Grant {
 public:
  Grant(CallMemory& memory, Lane lane) : memory_(memory), lane_(memory.lanes_[static_cast<std::size_t>(lane)]) {}
  ~Grant();
  Grant(const Grant&) = delete;
  Grant& operator=(const Grant&) = delete;

  // Asks to hold `bytes` for work at this peer. Returns false, and changes nothing, if there is no room. A call that
  // exceeds the pool always gets what it asks for.
  bool TryHold(std::size_t bytes);
  // Waits until it holds `bytes`. `granted` runs in a later event, and may destroy any grant.
  void Await(std::size_t bytes, base::Task granted);
  void CancelWait();
  // Holds `bytes` even if there is no room, because they are fewer than before or have arrived already.
  void Hold(std::size_t bytes);
  // Does the same for a call that now only awaits another peer or its client.
  void Park(std::size_t bytes);

  std::size_t bytes() const { return bytes_; }

 private:
  friend class CallMemory;

  bool is_exceeding() const { return lane_.exceeding == this; }
  bool Fits(std::size_t bytes) const;
  bool MayBeginToExceed() const;
  void Set(std::size_t bytes, bool exceeds);

  CallMemory& memory_;
  LaneState& lane_;
  std::size_t bytes_ = 0;
  bool is_parked_ = false;
  std::optional<std::list<Grant*>::iterator> place_;  // It is set while the call waits.
  std::size_t wanted_ = 0;
  base::Task granted_;
};

}  // namespace grapevine::endorsement
