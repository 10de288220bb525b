// Work that is done for a few at a time, in the order in which they came. Internal to the library and to runtime.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "base/executor.h"
#include "base/handle.h"

namespace grapevine::services {

// One executor. Outlives the turns that it gives.
class Turns {
 public:
  // Allows at most `max` turns at a time. `executor` is borrowed.
  Turns(base::Executor& executor, std::size_t max) : executor_(executor), max_(max) {}
  Turns(const Turns&) = delete;
  Turns& operator=(const Turns&) = delete;

  // `begin` runs as an event of its own when it is this one's turn, which lasts until the handle is destroyed.
  base::Handle Take(base::Task begin) {
    const std::uint64_t id = next_id_++;
    waiting_.emplace(id, std::move(begin));
    BeginNext();
    return base::Handle([this, id] {
      if (waiting_.erase(id) == 0) running_.erase(id);
      BeginNext();
    });
  }

 private:
  void BeginNext() {
    while (running_.size() < max_ && !waiting_.empty()) {
      auto next = waiting_.extract(waiting_.begin());
      running_.emplace(next.key(), executor_.After({}, std::move(next.mapped())));
    }
  }

  base::Executor& executor_;
  std::size_t max_;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, base::Task> waiting_;
  std::map<std::uint64_t, base::Handle> running_;
};

}  // namespace grapevine::services
