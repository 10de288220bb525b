// Workers whose jobs can be waited for.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "base/workers.h"

namespace grapevine::runtime {

// Passes everything on to `workers`, which must outlive it. Its destructor blocks until no job of its own runs or will
// run: what jobs use may be destroyed then. One executor.
class TrackedWorkers final : public base::Workers {
 public:
  explicit TrackedWorkers(base::Workers& workers);
  ~TrackedWorkers() override;
  TrackedWorkers(const TrackedWorkers&) = delete;
  TrackedWorkers& operator=(const TrackedWorkers&) = delete;

  base::Handle Submit(base::WorkKind kind, base::Task job, base::Task done) override;
  // Blocks as the destructor does.
  void Wait();
  // Marks the jobs that exist now, so that the caller can wait for them without blocking, and without waiting for later
  // ones.
  void MarkJobs();
  bool has_marked_jobs() const;
  // While `is_urgent` returns true, validation runs on threads that do not give way to others.
  void HurryValidation(std::function<bool()> is_urgent) { is_urgent_ = std::move(is_urgent); }

 private:
  class Count;
  base::Workers& workers_;
  std::shared_ptr<Count> count_;
  std::function<bool()> is_urgent_;
};

}  // namespace grapevine::runtime
