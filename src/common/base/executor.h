// The executor runs all protocol code of one peer, one task at a time, and is that code's only source of time.
// Components therefore need no locks, and a test can replace the clock. A task that the executor runs is also called an
// event.
#pragma once

#include <chrono>
#include <ratio>

#include "base/handle.h"

namespace grapevine::base {

using Duration = std::chrono::nanoseconds;
using namespace std::chrono_literals;  // NOLINT: 10ms, 3s in every library

// Steady time counts from an arbitrary start. This clock only makes SteadyTime a distinct type. It has no now(), so
// that the time can only be read from an executor.
struct SteadyClock {
  using duration = Duration;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<SteadyClock, Duration>;
  static constexpr bool is_steady = true;
};
using SteadyTime = SteadyClock::time_point;
// Wall time is nanoseconds since 1970-01-01 UTC, and may jump. Certificate checks, logs and the start time in gossip
// messages use it. Timers never do.
using WallTime = std::chrono::sys_time<Duration>;

// A single-threaded queue of tasks and timers. Post may be called from any thread; all other methods may only be called
// from a task of this executor. No method returns an error. Components borrow the executor, so it must outlive them.
//
// A real peer uses runtime::EventLoop. In a simulation, simulation::Scheduler provides one executor for each peer.
class Executor {
 public:
  virtual ~Executor() = default;

  // Runs `task` on the executor after the current event, in the order of the calls. Callable from any thread.
  virtual void Post(Task task) = 0;
  // Runs `task` once, at Now() + delay or as soon as possible after it; never within this call, also when delay <= 0.
  // Timers of equal deadline run in the order in which they were set. Destroying the handle cancels the timer.
  virtual Handle After(Duration delay, Task task) = 0;

  // Returns the time of the current event. It does not advance while the event runs.
  virtual SteadyTime Now() const = 0;
  virtual WallTime WallNow() const = 0;
};

}  // namespace grapevine::base
