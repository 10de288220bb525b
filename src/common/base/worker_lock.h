// Lets the jobs of several workers take turns with something on the disk.
#pragma once

#include <mutex>

namespace grapevine::base {

// Unlike with WorkerShared, the holder may wait for the disk. So use it only where jobs rarely meet, and never on an
// executor that is running.
class WorkerLock {
 public:
  [[nodiscard]] std::unique_lock<std::mutex> Hold() { return std::unique_lock(mutex_); }

 private:
  std::mutex mutex_;
};

}  // namespace grapevine::base
