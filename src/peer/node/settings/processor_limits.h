// The limits that follow from the number of processors (docs/operate/sizing.md). Any thread.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/work_queue.h"
#include "committer/config.h"

namespace grapevine::node {

// The defaults of CommitterConfig are for two processors, and also serve one.
inline void ScaleToProcessors(std::size_t processors, committer::CommitterConfig& committer) {
  // Each channel that catches up reads ahead, so that memory has a bound.
  constexpr std::size_t kMaxReadAheadProcessors = 16;
  const std::size_t used = std::max<std::size_t>(processors, 2);
  const std::size_t reading = std::min(used, kMaxReadAheadProcessors);
  committer.max_jobs = committer.max_jobs * used / 2;
  committer.max_ahead_blocks = committer.max_ahead_blocks * reading / 2;
  committer.max_ahead_bytes = committer.max_ahead_bytes * reading / 2;
}

// Returns the number of jobs that rich queries may have at a time: half of the lane of queries.
inline std::size_t MaxSearchJobs(std::size_t processors) { return base::WorkQueue::MaxQueryJobs(processors) / 2; }

}  // namespace grapevine::node
