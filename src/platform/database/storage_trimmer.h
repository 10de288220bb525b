// Frees the memory of the LevelDB databases that the current load does not need (docs/operate/sizing.md#memory).
#pragma once

#include <chrono>

#include "base/executor.h"
#include "base/workers.h"

namespace grapevine::runtime {

// Evicts unused blocks from the cache and flushes old write buffers for as long as it lives. It acts on all databases
// of the process, so a process needs only one. It runs on the executor, which must outlive it, as must the workers.
class StorageTrimmer {
 public:
  static constexpr std::chrono::minutes kInterval{1};

  StorageTrimmer(base::Executor& executor, base::Workers& workers);
  StorageTrimmer(const StorageTrimmer&) = delete;
  StorageTrimmer& operator=(const StorageTrimmer&) = delete;

 private:
  void Schedule();

  base::Executor& executor_;
  base::Workers& workers_;
  base::Handle step_;
};

}  // namespace grapevine::runtime
