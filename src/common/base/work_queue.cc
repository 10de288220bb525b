#include "base/work_queue.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace grapevine::base {

WorkQueue::LaneIndex WorkQueue::LaneOf(WorkKind kind) {
  switch (kind) {
    case WorkKind::kSign:
      return kSigning;
    case WorkKind::kVerify:
    case WorkKind::kIdentity:
      return kVerifying;
    case WorkKind::kBlock:
      return kBlocks;
    case WorkKind::kValidate:
    case WorkKind::kCatchUp:
      return kValidating;
    case WorkKind::kDisk:
      return kDisk;
    case WorkKind::kResolve:
      return kNames;
    case WorkKind::kHandshake:
      return kHandshakes;
    case WorkKind::kQuery:
      return kQueries;
    case WorkKind::kErase:
      return kErasure;
  }
  return kDisk;
}

std::size_t WorkQueue::Lane::PlaceOf(std::uint64_t id) const {
  const auto places = std::views::iota(std::size_t{0}, waiting.size());
  const auto found = std::ranges::partition_point(places, [&](std::size_t place) { return waiting[place].id < id; });
  return static_cast<std::size_t>(found - places.begin());
}

void WorkQueue::Add(std::uint64_t id, Job job) {
  auto& waiting = lanes_[LaneOf(job.kind)].waiting;
  waiting.push_back({.id = id, .job = std::move(job)});
}

std::optional<WorkQueue::Job> WorkQueue::Cancel(std::uint64_t id) {
  for (Lane& lane : lanes_) {
    const std::size_t place = lane.PlaceOf(id);
    if (place == lane.waiting.size() || lane.waiting[place].id != id || !lane.waiting[place].job) continue;
    std::optional<Job> cancelled = std::exchange(lane.waiting[place].job, std::nullopt);
    while (!lane.waiting.empty() && !lane.waiting.front().job) lane.waiting.pop_front();
    return cancelled;
  }
  return std::nullopt;
}

bool WorkQueue::HasRoom(LaneIndex index) const {
  const std::size_t running = lanes_[index].running;
  if (running == 0) return true;
  if (index == kErasure) return false;
  if (index == kDisk) return running < kMaxDiskJobs;
  if (index == kQueries) return running < MaxQueryJobs(cores_);
  if (index == kNames) return running < kMaxLookUps;
  if (index == kHandshakes) return running < cores_;
  if (index == kValidating) return running <= cores_;
  return lanes_[kSigning].running + lanes_[kVerifying].running + lanes_[kBlocks].running < cores_;
}

std::optional<WorkQueue::Begun> WorkQueue::Begin() {
  Lane* next = nullptr;
  for (std::uint8_t i = 0; i < kLanes; ++i) {
    Lane& lane = lanes_[i];
    if (lane.waiting.empty() || !HasRoom(static_cast<LaneIndex>(i))) continue;
    if (next == nullptr || lane.waiting.front().id < next->waiting.front().id) next = &lane;
  }
  if (next == nullptr) return std::nullopt;
  ++next->running;
  Waiting first = next->waiting.take_front();
  while (!next->waiting.empty() && !next->waiting.front().job) next->waiting.pop_front();
  return Begun{.id = first.id, .job = std::move(*first.job)};
}

void WorkQueue::End(WorkKind kind) { --lanes_[LaneOf(kind)].running; }

}  // namespace grapevine::base
