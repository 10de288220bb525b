// The real workers: threads for signatures, hashing, disk and names. The only threads beside the loops.
#pragma once

#include <cstddef>
#include <memory>

#include "base/executor.h"
#include "base/metrics.h"
#include "base/workers.h"

namespace grapevine::runtime {

// Submit belongs to `executor`, where `done` callbacks run. base::WorkQueue says in which order jobs begin and which
// never wait for each other. Threads start when they are needed first. Destruction drops the jobs that have not begun
// and waits for the others, except for look-ups, which nothing can interrupt: they end by themselves, unheard. No
// `done` runs after it. The queue has no bound of its own, because a job that was accepted must not be lost: each
// submitter bounds what it has in flight, and the gauge `worker_queue_length` shows the sum.
class WorkerPool final : public base::Workers {
 public:
  // `executor` and `metrics` (optional) must outlive the pool. `cores`, at least one: jobs that need a processor and
  // run at the same time, as long as they are all of one lane.
  WorkerPool(base::Executor& executor, std::size_t cores, base::Metrics* metrics = nullptr);
  ~WorkerPool() override;
  WorkerPool(const WorkerPool&) = delete;
  WorkerPool& operator=(const WorkerPool&) = delete;

  base::Handle Submit(base::WorkKind kind, base::Task job, base::Task done) override;
  // Replaces the constructor's `cores`, for a program that reads its configuration later.
  void SetCores(std::size_t cores);
  // Shows `worker_queue_length` there from now on. `metrics` must last until the last Submit and the last `done`.
  void ShowIn(base::Metrics& metrics);
  // Jobs submitted and not yet reported by `done`, without those that were cancelled in time.
  std::size_t in_flight() const;

 private:
  class State;
  std::shared_ptr<State> state_;
};

}  // namespace grapevine::runtime
