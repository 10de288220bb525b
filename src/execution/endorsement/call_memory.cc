#include "endorsement/call_memory.h"

#include <algorithm>
#include <utility>

namespace grapevine::endorsement {

namespace {

std::size_t BytesIfSmall(std::size_t bytes) { return bytes <= CallMemory::kSmallCall ? bytes : 0; }

}  // namespace

bool CallMemory::IsOpen(const LaneState& lane) const {
  const Grant* const other = OtherThan(lane).exceeding;
  return lane.exceeding == nullptr && (other == nullptr || other->is_parked_);
}

void CallMemory::ServeSoon() {
  if (waiting_.empty() || std::exchange(is_serving_soon_, true)) return;
  executor_.Post(lifetime_.Guard([this] { Serve(); }));
}

// Grants one request in each event, because its callback may change everything.
void CallMemory::Serve() {
  is_serving_soon_ = false;
  for (const LaneState& lane : lanes_) {
    Grant* const grant = lane.exceeding;
    if (grant == nullptr) continue;
    const bool steps_aside = lane.is_idle && pooled_ + grant->bytes_ <= pool_bytes_ / 100 * kIdlePercent;
    if (steps_aside || grant->Fits(grant->bytes_)) grant->Set(grant->bytes_, /*exceeds=*/false);
  }
  const auto next = std::ranges::find_if(waiting_, [this](const Grant* grant) {
    return grant->Fits(grant->wanted_) || grant->is_exceeding() || IsOpen(grant->lane_);
  });
  if (next == waiting_.end()) return;
  Grant& grant = **next;
  base::Task granted = std::move(grant.granted_);
  grant.CancelWait();
  grant.is_parked_ = false;
  grant.Set(grant.wanted_, !grant.Fits(grant.wanted_));
  granted();
}

CallMemory::Grant::~Grant() {
  CancelWait();
  Set(0, /*exceeds=*/false);
}

bool CallMemory::Grant::Fits(std::size_t bytes) const {
  const std::size_t own = is_exceeding() ? 0 : bytes_;
  if (memory_.pooled_ - own + bytes <= memory_.pool_bytes_) return true;
  return bytes <= kSmallCall && memory_.pooled_small_ - BytesIfSmall(own) + bytes <= memory_.pool_bytes_ / 8;
}

// A call that does not wait passes none that could exceed the pool now.
bool CallMemory::Grant::MayBeginToExceed() const {
  const LaneState& other = memory_.OtherThan(lane_);
  return memory_.IsOpen(lane_) && lane_.waiting == 0 && (other.waiting == 0 || !memory_.IsOpen(other));
}

void CallMemory::Grant::Set(std::size_t bytes, bool exceeds) {
  if (bytes < bytes_ || exceeds != is_exceeding()) memory_.ServeSoon();
  if (is_exceeding()) {
    lane_.exceeding = nullptr;
    lane_.is_idle = false;
    lane_.idle_timer.Reset();
  } else {
    memory_.pooled_ -= bytes_;
    memory_.pooled_small_ -= BytesIfSmall(bytes_);
  }
  bytes_ = bytes;
  if (exceeds) {
    lane_.exceeding = this;
    lane_.idle_timer = memory_.executor_.After(kIdleTime, [this] {
      lane_.is_idle = true;
      memory_.ServeSoon();
    });
  } else {
    memory_.pooled_ += bytes_;
    memory_.pooled_small_ += BytesIfSmall(bytes_);
  }
  memory_.is_overdrawn_->store(memory_.pooled_ > memory_.pool_bytes_, std::memory_order_relaxed);
}

bool CallMemory::Grant::TryHold(std::size_t bytes) {
  if (bytes > bytes_ && !Fits(bytes) && !is_exceeding() && !MayBeginToExceed()) return false;
  is_parked_ = false;
  Hold(bytes);
  return true;
}

void CallMemory::Grant::Hold(std::size_t bytes) {
  Set(bytes, !Fits(bytes) && (is_exceeding() || (bytes > bytes_ && MayBeginToExceed())));
}

void CallMemory::Grant::Park(std::size_t bytes) {
  is_parked_ = true;
  Hold(bytes);
  if (is_exceeding()) memory_.ServeSoon();
}

void CallMemory::Grant::Await(std::size_t bytes, base::Task granted) {
  CancelWait();
  wanted_ = bytes;
  granted_ = std::move(granted);
  place_ = memory_.waiting_.insert(memory_.waiting_.end(), this);
  ++lane_.waiting;
  memory_.ServeSoon();
}

void CallMemory::Grant::CancelWait() {
  if (!place_) return;
  memory_.waiting_.erase(*std::exchange(place_, std::nullopt));
  --lane_.waiting;
  granted_ = nullptr;
  memory_.ServeSoon();
}

}  // namespace grapevine::endorsement
