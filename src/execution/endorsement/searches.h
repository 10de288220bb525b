// Lets the queries of all transactions take turns, so that they leave memory and room in the lane of queries for
// other proposals however many there are. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "base/handle.h"
#include "base/job_sequence.h"
#include "base/result.h"
#include "base/work_queue.h"
#include "endorsement/state_queries.h"

namespace grapevine::endorsement {

// One executor.
class Searches {
 public:
  static constexpr std::size_t kMaxJobs = base::WorkQueue::kMaxDiskJobs / 2;

  explicit Searches(std::size_t max_jobs = kMaxJobs) : max_jobs_(max_jobs) {}

  using Job = std::move_only_function<base::Result<QueryAnswer>()>;
  using Done = std::move_only_function<void(base::Result<QueryAnswer>)>;

  // Runs a part of a search in `jobs` when its turn has come, and then `done`. Destroying the handle suppresses `done`,
  // and the job if its turn has not come. A job whose turn has come runs, and keeps its place to its end.
  base::Handle Run(std::shared_ptr<base::JobSequence> jobs, Job job, Done done);

 private:
  struct Part {
    std::shared_ptr<base::JobSequence> jobs;
    Job job;
    Done done;  // null once the part is given up
    base::Handle running = {};
  };

  void BeginNext();
  void GiveUp(std::uint64_t id);

  const std::size_t max_jobs_;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, Part> waiting_;  // by id, which is the order of arrival
  std::map<std::uint64_t, Part> running_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::endorsement
