#include "simulation/workers.h"

#include <algorithm>
#include <utility>

namespace grapevine::simulation {

base::Duration WorkCosts::Of(base::WorkKind kind) const {
  switch (kind) {
    case base::WorkKind::kSign:
      return sign;
    case base::WorkKind::kVerify:
      return verify;
    case base::WorkKind::kIdentity:
    case base::WorkKind::kHandshake:  // Simulated connections submit none.
      return identity;
    case base::WorkKind::kBlock:
    case base::WorkKind::kValidate:
    case base::WorkKind::kCatchUp:
      return block;
    case base::WorkKind::kDisk:
    case base::WorkKind::kQuery:
    case base::WorkKind::kErase:
      return disk;
    case base::WorkKind::kResolve:
      return resolve;
  }
  return {};
}

SimulatedWorkers::SimulatedWorkers(SimulatedExecutor& executor, std::size_t cores, WorkCosts costs)
    : executor_(executor), costs_(costs), queue_(std::max<std::size_t>(cores, 1)) {}

base::Handle SimulatedWorkers::Submit(base::WorkKind kind, base::Task job, base::Task done) {
  const bool validates = kind == base::WorkKind::kValidate || kind == base::WorkKind::kCatchUp;
  if (!validates || costs_.validation_delay == base::Duration::zero())
    return Enqueue(kind, std::move(job), std::move(done));
  const auto step = std::make_shared<base::Handle>();  // It holds the timer, and then the job.
  *step = executor_.After(costs_.validation_delay,
                          [this, step, kind, run = std::move(job), then = std::move(done)]() mutable {
                            *step = Enqueue(kind, std::move(run), std::move(then));
                            if (step.use_count() == 1) step->Detach();  // The caller has detached its handle.
                          });
  return base::Handle([step] { step->Reset(); });
}

base::Handle SimulatedWorkers::Enqueue(base::WorkKind kind, base::Task job, base::Task done) {
  if (!executor_.alive()) return {};
  const std::uint64_t id = ++submitted_;
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(jobs_.size()));
    jobs_.emplace_back();
  }
  const std::uint32_t place = free_.back();
  free_.pop_back();
  jobs_[place] = {.id = id, .run = std::move(job), .done = std::move(done)};
  queue_.Add(id, {kind, [this, place, kind] { End(place, kind); }});
  BeginJobs();
  // Three words, so that the handle needs no memory of its own.
  struct Canceller {
    std::weak_ptr<SimulatedWorkers> workers;
    std::uint32_t place;
    std::uint32_t end_of_id;
    void operator()() const {
      if (const auto alive = workers.lock()) alive->Cancel(place, end_of_id);
    }
  };
  return base::Handle(Canceller{self_, place, static_cast<std::uint32_t>(id)});
}

void SimulatedWorkers::BeginJobs() {
  while (auto begun = queue_.Begin()) {
    const base::WorkKind kind = begun->job.kind;
    const base::Duration cost = costs_.Of(kind);
    busy_ += cost;
    // Jobs that take time may end in any order.
    const std::uint64_t lane = cost > base::Duration::zero() ? executor_.NewLane() : 0;
    const bool uses_disk = kind == base::WorkKind::kQuery || kind == base::WorkKind::kErase;
    const base::WorkKind device = uses_disk ? base::WorkKind::kDisk : kind;
    executor_.scheduler().ScheduleDetached(
        std::max({executor_.Now(), stalled_until_[kind], stalled_until_[device]}) + cost, &executor_,
        {EventKind::kWork, static_cast<std::uint64_t>(kind), lane}, std::move(begun->job.run));
  }
}

void SimulatedWorkers::End(std::uint32_t place, base::WorkKind kind) {
  std::exchange(jobs_[place].run, nullptr)();
  queue_.End(kind);
  BeginJobs();
  base::Task done = std::exchange(jobs_[place].done, nullptr);
  Free(place);
  if (done) done();
}

void SimulatedWorkers::Cancel(std::uint32_t place, std::uint32_t end_of_id) {
  if (place >= jobs_.size() || static_cast<std::uint32_t>(jobs_[place].id) != end_of_id) return;
  const base::Task done = std::exchange(jobs_[place].done, nullptr);
  if (!queue_.Cancel(jobs_[place].id)) return;  // it has begun
  const base::Task run = std::exchange(jobs_[place].run, nullptr);
  Free(place);
}

void SimulatedWorkers::Free(std::uint32_t place) {
  jobs_[place].id = 0;
  free_.push_back(place);
}

void SimulatedWorkers::Stall(base::WorkKind kind, base::Duration duration) {
  stalled_until_[kind] = executor_.Now() + duration;
}

void SimulatedWorkers::Crash() {
  const auto waiting = std::exchange(queue_, base::WorkQueue(1));
  const auto jobs = std::exchange(jobs_, {});
  free_.clear();
}

}  // namespace grapevine::simulation
