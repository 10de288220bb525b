// Data that need not survive a power failure, such as that of a temporary development network.
#pragma once

#include <atomic>

namespace grapevine::runtime {

// While such an object lives, no file or database of this process waits for the disk when it is asked to sync. What is
// written still survives the end of the process. Any thread.
class ThrowawayData {
 public:
  ThrowawayData() { ++count; }
  ~ThrowawayData() { --count; }
  ThrowawayData(const ThrowawayData&) = delete;
  ThrowawayData& operator=(const ThrowawayData&) = delete;

  static bool is_declared() { return count > 0; }

 private:
  static inline std::atomic<int> count = 0;
};

}  // namespace grapevine::runtime
