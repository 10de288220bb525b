// Jobs that use the same thing and therefore run one after the other.
#pragma once

#include <memory>
#include <utility>

#include "base/ring_queue.h"
#include "base/workers.h"

namespace grapevine::base {

// One executor. Destroying it drops the jobs that wait; one that has begun runs to its end, and owns what it uses.
class JobSequence {
 public:
  // `workers` must outlive it.
  JobSequence(Workers& workers, WorkKind kind) : workers_(workers), kind_(kind) {}

  // Runs a job like Workers::Run, after the jobs of earlier calls. Destroying the handle suppresses `done`, and the
  // job, too, if it has not begun; later ones wait for its end all the same.
  template <typename Job, typename Done>
  Handle Run(Job job, Done done) {
    auto wanted = std::make_shared<bool>(true);
    auto begin = [this, job = std::move(job), done = std::move(done), wanted]() mutable {
      running_ = workers_.Run(kind_, std::move(job),
                              [this, done = std::move(done), wanted = std::move(wanted)](auto&& value) mutable {
                                is_busy_ = false;
                                BeginNext();
                                if (*wanted) done(std::forward<decltype(value)>(value));
                              });
    };
    if (std::exchange(is_busy_, true)) {
      waiting_.push_back({.begin = std::move(begin), .wanted = wanted});
    } else {
      begin();
    }
    return Handle([wanted = std::move(wanted)] { *wanted = false; });
  }

  // Nothing runs, so that the executor may use what its jobs use.
  bool is_idle() const { return !is_busy_; }

 private:
  struct Waiting {
    Task begin;
    std::shared_ptr<bool> wanted;
  };

  void BeginNext() {
    while (!waiting_.empty()) {
      Waiting next = waiting_.take_front();
      if (!*next.wanted) continue;
      is_busy_ = true;
      return next.begin();
    }
  }

  Workers& workers_;
  const WorkKind kind_;
  RingQueue<Waiting> waiting_;
  bool is_busy_ = false;
  Handle running_;
};

}  // namespace grapevine::base
