// Workers of a simulated process: jobs run inside events and cost virtual time, so that CPU-bound behaviour shows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/work_queue.h"
#include "base/workers.h"
#include "simulation/scheduler.h"

namespace grapevine::simulation {

// Virtual time per job; zero: done at once, in an event of its own. Defaults: measured on one core of 2.5 GHz with
// ECDSA P-256.
struct WorkCosts {
  base::Duration sign = std::chrono::microseconds(32);
  base::Duration verify = std::chrono::microseconds(80);
  base::Duration identity = std::chrono::microseconds(350);
  base::Duration block = std::chrono::microseconds(200);
  base::Duration disk = std::chrono::microseconds(300);
  base::Duration resolve = std::chrono::milliseconds(1);
  // Each validation job waits for this long before it asks for a processor.
  base::Duration validation_delay{};

  base::Duration Of(base::WorkKind kind) const;
};

// `cores` processors and the lanes of base::WorkQueue; a job runs, then its `done`, when its virtual time is over.
class SimulatedWorkers final : public base::Workers {
 public:
  SimulatedWorkers(SimulatedExecutor& executor, std::size_t cores, WorkCosts costs);

  base::Handle Submit(base::WorkKind kind, base::Task job, base::Task done) override;

  // Jobs of that kind that begin from now on do not end before `duration` has passed: a disk that hangs, a name server
  // that does not answer. Those that run already end in time.
  void Stall(base::WorkKind kind, base::Duration duration);
  // Sets the costs of the jobs that begin from now on.
  void SetCosts(const WorkCosts& costs) { costs_ = costs; }
  // The process is gone: everything that waits is dropped.
  void Crash();

  std::uint64_t submitted() const { return submitted_; }
  // Virtual time that the jobs begun so far cost in all, without stalls.
  base::Duration busy() const { return busy_; }

 private:
  // Submitted and not ended.
  struct Job {
    std::uint64_t id = 0;  // 0: a free place
    base::Task run{};
    base::Task done{};  // null once its handle is gone
  };

  base::Handle Enqueue(base::WorkKind kind, base::Task job, base::Task done);
  void BeginJobs();
  void End(std::uint32_t place, base::WorkKind kind);
  void Cancel(std::uint32_t place, std::uint32_t end_of_id);
  void Free(std::uint32_t place);

  SimulatedExecutor& executor_;
  WorkCosts costs_;
  base::WorkQueue queue_;
  std::vector<Job> jobs_;            // each keeps its place, which another one has afterwards
  std::vector<std::uint32_t> free_;  // places
  std::map<base::WorkKind, base::SteadyTime> stalled_until_;
  std::uint64_t submitted_ = 0;
  base::Duration busy_{};
  // Lets handles that outlive this object notice that it is gone. Owns nothing.
  std::shared_ptr<SimulatedWorkers> self_{this, [](const SimulatedWorkers*) {}};
};

}  // namespace grapevine::simulation
