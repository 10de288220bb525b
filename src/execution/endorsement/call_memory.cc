#include "endorsement/call_memory.h"

#include <algorithm>
#include <utility>

namespace grapevine::endorsement {

namespace {

std::size_t BytesLeft(std::size_t size, std::size_t used) { return size - std::min(size, used); }

base::ClientPath PathInLane(base::ClientPath client, CallMemory::Lane lane) {
  if (lane == CallMemory::Lane::kEndorser) client.front() = ~client.front();
  return client;
}

}  // namespace

CallMemory::CallMemory(base::Executor& executor, Limits limits, std::function<void()> changed)
    : executor_(executor), limits_(limits), changed_(std::move(changed)), clients_(executor) {}

std::size_t CallMemory::FreeInPool() const {
  return std::min(BytesLeft(limits_.pool_bytes, pooled_), BytesLeft(limits_.total_bytes, CountedInTotal()));
}

std::size_t CallMemory::FreeInReserve() const { return BytesLeft(limits_.pool_bytes / kReserveDivisor, reserved_); }

std::size_t CallMemory::CountedInTotal() const {
  std::size_t bytes = pooled_;
  for (const LaneState& lane : lanes_) {
    if (lane.exceeding != nullptr && !lane.is_idle) bytes += lane.exceeding->bytes_;
  }
  return bytes;
}

bool CallMemory::IsOpen(const LaneState& lane) const {
  const MemoryGrant* const other = lanes_[&lane == lanes_.data() ? 1 : 0].exceeding;
  return lane.exceeding == nullptr && (other == nullptr || other->is_parked_);
}

void CallMemory::RestartIdleTime(LaneState& lane) {
  lane.is_idle = false;
  lane.idle_timer = executor_.After(kIdleTime, [this, &lane] {
    lane.is_idle = true;
    ServeSoon();
  });
}

void CallMemory::ServeSoon() {
  if (waiting_calls_ == 0 || std::exchange(is_serving_soon_, true)) return;
  executor_.Post(lifetime_.Guard([this] { Serve(); }));
}

// Lets one call go on in each event, because its task may change everything.
void CallMemory::Serve() {
  using Place = MemoryGrant::Place;
  is_serving_soon_ = false;
  for (LaneState& lane : lanes_) {
    MemoryGrant* const grant = lane.exceeding;
    if (grant == nullptr) continue;
    if (grant->wait_ == MemoryGrant::Wait::kForRoom) {
      if (!lane.is_idle && CountedInTotal() > limits_.total_bytes) continue;
      RestartIdleTime(lane);
      return grant->Resume();
    }
    const bool steps_aside = lane.is_idle && pooled_ + grant->bytes_ <= limits_.pool_bytes / 100 * kIdlePercent;
    if (steps_aside || grant->Fits(Place::kPool, grant->bytes_))
      grant->Set(grant->bytes_, Place::kPool, grant->is_answer_);
  }
  for (MemoryGrant* const grant : line_) {
    const std::optional<Place> place = grant->FindPlace(grant->Wanted(), grant->wait_);
    if (!place) continue;
    grant->is_parked_ = false;
    grant->Set(grant->Wanted(), *place);
    if (*place != Place::kBeyond || CountedInTotal() <= limits_.total_bytes) return grant->Resume();
    grant->LeaveLine();
    grant->wait_ = MemoryGrant::Wait::kForRoom;
    return ServeSoon();
  }
}

void CallMemory::NoteChange() {
  is_overdrawn_->store(pooled_ > limits_.pool_bytes, std::memory_order_relaxed);
  if (changed_) changed_();
}

MemoryGrant::MemoryGrant(CallMemory& memory, CallMemory::Lane lane, base::ClientPath client)
    : memory_(memory),
      lane_(memory.lanes_[std::to_underlying(lane)]),
      client_(memory.clients_.Join(PathInLane(client, lane))) {
  if (client_.guess == 0) client_.guess = CallMemory::kSmallCall;
}

MemoryGrant::~MemoryGrant() {
  CancelWait();
  Set(0, Place::kPool);
  ClientShares::Leave(client_);
}

std::size_t MemoryGrant::Wanted() const { return wait_ == Wait::kToBegin ? std::max(wanted_, client_.guess) : wanted_; }

bool MemoryGrant::Fits(Place place, std::size_t bytes) const {
  const std::size_t own = place_ == place ? bytes_ : 0;
  if (place == Place::kReserve) return bytes <= CallMemory::kSmallCall && bytes <= memory_.FreeInReserve() + own;
  if (place_ == Place::kBeyond) {
    const std::size_t free_bytes = BytesLeft(memory_.limits_.pool_bytes, memory_.pooled_);
    return bytes <= free_bytes &&
           client_.IsWithinShare(ClientShares::Part::kPool, &ClientShares::Use::held, free_bytes, bytes_);
  }
  return bytes <= memory_.FreeInPool() + own;
}

std::optional<MemoryGrant::Place> MemoryGrant::FindPlace(std::size_t bytes, Wait request) const {
  using Part = ClientShares::Part;
  const auto measure = request == Wait::kToBegin ? &ClientShares::Use::held : &ClientShares::Use::untaken;
  const bool exceeds = place_ == Place::kBeyond;
  const std::size_t free_in_pool = memory_.FreeInPool();
  if (Fits(Place::kPool, bytes) && (exceeds || client_.IsWithinShare(Part::kPool, measure, free_in_pool)))
    return Place::kPool;
  if (Fits(Place::kReserve, bytes) && client_.IsWithinShare(Part::kReserve, measure, memory_.FreeInReserve()))
    return Place::kReserve;
  // One connection can fill the share of its whole host, so the host's other connections keep this way.
  const bool is_within_own_share = client_.uses[std::to_underlying(Part::kPool)].*measure <= free_in_pool;
  if (exceeds || (is_within_own_share && memory_.IsOpen(lane_))) return Place::kBeyond;
  return std::nullopt;
}

bool MemoryGrant::TryTake(std::size_t bytes, Wait request) {
  const std::optional<Place> place = FindPlace(bytes, request);
  if (!place) return false;
  if (*place == Place::kBeyond) {
    // A right to exceed the pool that has just become free belongs to the calls that wait.
    if (place_ != Place::kBeyond && memory_.is_serving_soon_) return false;
    const bool is_counted = place_ == Place::kPool || (place_ == Place::kBeyond && !lane_.is_idle);
    if (memory_.CountedInTotal() - (is_counted ? bytes_ : 0) + bytes > memory_.limits_.total_bytes) return false;
  }
  is_parked_ = false;
  Set(bytes, *place);
  return true;
}

// Memory that has just become free belongs to the calls that wait.
bool MemoryGrant::TryBegin(std::size_t bytes) {
  return client_.new_calls.empty() && !memory_.is_serving_soon_ &&
         TryTake(std::max(bytes, client_.guess), Wait::kToBegin);
}

bool MemoryGrant::TryHold(std::size_t bytes) {
  if (bytes > bytes_) return TryTake(bytes, Wait::kToGrow);
  is_parked_ = false;
  Hold(bytes);
  return true;
}

void MemoryGrant::Hold(std::size_t bytes) { Force(bytes, bytes > bytes_ && !memory_.is_serving_soon_); }

void MemoryGrant::Shrink(std::size_t bytes) {
  if (bytes < bytes_) Hold(bytes);
}

void MemoryGrant::Park(std::size_t bytes) {
  is_parked_ = true;
  Force(bytes, /*may_begin_to_exceed=*/false);
  if (place_ == Place::kBeyond) memory_.ServeSoon();
}

void MemoryGrant::HoldAnswer(std::size_t bytes) {
  CancelWait();
  Park(bytes);
  Set(bytes, place_, /*is_answer=*/true);
}

void MemoryGrant::Force(std::size_t bytes, bool may_begin_to_exceed) {
  if (place_ == Place::kReserve && Fits(Place::kReserve, bytes)) return Set(bytes, Place::kReserve);
  if (Fits(Place::kPool, bytes)) return Set(bytes, Place::kPool);
  // Submissions never wait, so they must not fill the reserve.
  if (Fits(Place::kReserve, bytes) && (!is_parked_ || place_ == Place::kBeyond)) return Set(bytes, Place::kReserve);
  const bool exceeds = place_ == Place::kBeyond || (may_begin_to_exceed && memory_.IsOpen(lane_));
  Set(bytes, exceeds ? Place::kBeyond : Place::kPool);
}

void MemoryGrant::Set(std::size_t bytes, Place place, bool is_answer) {
  using Part = ClientShares::Part;
  if (bytes == bytes_ && place == place_ && is_answer == is_answer_ && place != Place::kBeyond) return;
  if (bytes < bytes_ || place != place_) memory_.ServeSoon();
  if (bytes < bytes_ && bytes_ > CallMemory::kSmallCall) {
    for (CallMemory::LaneState& lane : memory_.lanes_) {
      if (lane.exceeding != nullptr && lane.exceeding->wait_ == Wait::kForRoom) memory_.RestartIdleTime(lane);
    }
  }

  client_.Remove(place_ == Place::kReserve ? Part::kReserve : Part::kPool, {bytes_, is_answer_ ? bytes_ : 0});
  if (place_ == Place::kPool) memory_.pooled_ -= bytes_;
  if (place_ == Place::kReserve) memory_.reserved_ -= bytes_;
  if (place_ == Place::kBeyond) lane_ = {};
  memory_.held_ = memory_.held_ - bytes_ + bytes;

  bytes_ = bytes;
  place_ = place;
  is_answer_ = is_answer;
  client_.Add(place_ == Place::kReserve ? Part::kReserve : Part::kPool, {bytes_, is_answer_ ? bytes_ : 0});
  if (place_ == Place::kPool) memory_.pooled_ += bytes_;
  if (place_ == Place::kReserve) memory_.reserved_ += bytes_;
  if (place_ == Place::kBeyond) {
    lane_.exceeding = this;
    memory_.RestartIdleTime(lane_);
  }
  memory_.NoteChange();
}

void MemoryGrant::AwaitBegin(std::size_t bytes, base::Task granted) {
  Await(bytes, std::move(granted));
  wait_ = Wait::kToBegin;
  in_new_calls_ = client_.new_calls.insert(client_.new_calls.end(), this);
  if (client_.new_calls.front() != this) memory_.line_.erase(*std::exchange(in_line_, std::nullopt));
}

void MemoryGrant::Await(std::size_t bytes, base::Task granted) {
  CancelWait();
  wait_ = Wait::kToGrow;
  wanted_ = bytes;
  granted_ = std::move(granted);
  in_line_ = memory_.line_.insert(memory_.line_.end(), this);
  ++memory_.waiting_calls_;
  memory_.ServeSoon();
  memory_.NoteChange();
}

// The client's next call goes to the end of the line, so the clients take turns.
void MemoryGrant::LeaveLine() {
  if (in_line_) memory_.line_.erase(*std::exchange(in_line_, std::nullopt));
  if (wait_ != Wait::kToBegin) return;
  client_.new_calls.erase(in_new_calls_);
  MemoryGrant* const next = client_.new_calls.empty() ? nullptr : client_.new_calls.front();
  if (next != nullptr && !next->in_line_) next->in_line_ = memory_.line_.insert(memory_.line_.end(), next);
}

void MemoryGrant::CancelWait() {
  if (wait_ == Wait::kNone) return;
  LeaveLine();
  wait_ = Wait::kNone;
  granted_ = nullptr;
  --memory_.waiting_calls_;
  memory_.ServeSoon();
  memory_.NoteChange();
}

void MemoryGrant::Resume() {
  base::Task granted = std::move(granted_);
  CancelWait();
  granted();
}

}  // namespace grapevine::endorsement
