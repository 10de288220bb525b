// Holds a value in memory that the jobs of several workers share.
#pragma once

#include <mutex>

namespace grapevine::base {

// Each call has the value to itself, so it must be short and must not wait. Only workers may use it, because an
// executor never locks.
template <typename Value>
class WorkerShared {
 public:
  auto Change(const auto& change) {
    const std::scoped_lock lock(mutex_);
    return change(value_);
  }
  auto Read(const auto& inspect) const {
    const std::scoped_lock lock(mutex_);
    return inspect(value_);
  }

 private:
  mutable std::mutex mutex_;
  Value value_{};
};

}  // namespace grapevine::base
