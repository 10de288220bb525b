// Work that takes time (signatures, hashing of large data, disk) happens off the executor.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "base/handle.h"

namespace grapevine::base {

// What a job is for. Decides which others it can have to wait for (base/work_queue.h), what it costs in the simulated
// world, and how benchmarks count it.
enum class WorkKind {
  kSign,       // own signatures: other peers presume a node dead if these are late
  kVerify,     // signatures of others
  kIdentity,   // certificates of others
  kBlock,      // blocks and what is in them: may take long
  kDisk,       // reading and writing
  kResolve,    // names: may take for ever
  kValidate,   // what blocks mean: others wait for the blocks, but hardly for this
  kCatchUp,    // kValidate's work while many blocks wait for it, and applications with them
  kHandshake,  // a step of a TLS handshake: any client can cause one, and open connections do not wait for it
  kQuery,      // reading for chaincodes and clients: blocks are written and validated without waiting for it
  kErase       // rewriting a store so that removed data leaves the disk: may take minutes, and runs one job at a time
};

// A bounded set of threads, or its simulation. Submit is called on the executor.
// Real: runtime::WorkerPool. Simulated: simulation::SimulatedWorkers (runs the job inside an event).
class Workers {
 public:
  virtual ~Workers() = default;

  // Runs `job` on some worker thread, then `done` on the executor; never within this call. `job` must touch only what
  // it owns or what is immutable. Destroying the handle cancels: `done` does not run, and neither does a job that has
  // not begun; one that has begun runs to its end. What must be done even if the caller stops waiting, such as writing
  // a block, is detached (Handle::Detach), and its `done` guarded (Lifetime). A job of kResolve may be left behind when
  // the workers go: it owns all that it uses.
  virtual Handle Submit(WorkKind kind, Task job, Task done) = 0;

  // Submits a job that has a result, and passes it on: done(job()).
  template <typename Job, typename Done>
  Handle Run(WorkKind kind, Job job, Done done) {
    using Value = std::invoke_result_t<Job&>;
    struct Running {
      std::optional<Job> job;  // until it has run: what it owns is gone before its result is seen
      std::optional<Value> value;
      std::optional<Done> done;  // only the executor touches it
    };
    // Takes `done` along when it goes, wherever the job is then.
    struct Report {
      explicit Report(std::shared_ptr<Running> of) : running(std::move(of)) {}
      Report(Report&&) noexcept = default;
      Report& operator=(Report&&) = delete;
      ~Report() {
        if (running != nullptr) running->done.reset();
      }
      void operator()() { (*running->done)(std::move(*running->value)); }
      std::shared_ptr<Running> running;
    };
    auto running = std::make_shared<Running>(std::move(job), std::nullopt, std::move(done));
    return Submit(
        kind,
        [running] {
          running->value.emplace((*running->job)());
          running->job.reset();
        },
        Report(running));
  }
};

}  // namespace grapevine::base
