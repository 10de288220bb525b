// Moves the clients of a stopping peer elsewhere without failing their calls (docs/operate/kubernetes.md#draining).
#pragma once

#include <chrono>
#include <functional>

#include "base/executor.h"
#include "base/handle.h"
#include "base/log.h"
#include "base/server_control.h"

namespace grapevine::node {

// It first lets the server work as before, then retires it and waits for the calls that it has accepted. At last it
// ends all that is left, except gossip's streams, with UNAVAILABLE. One executor; destroying it cancels it.
class Drain {
 public:
  // A client's Endorse, Submit and CommitStatus are separate calls, and it may have no other peer. So the server is
  // retired only when it has seen neither of the first two for kQuietTime, or after kQuietWait.
  static constexpr base::Duration kQuietTime = std::chrono::milliseconds(200);
  static constexpr base::Duration kQuietWait = std::chrono::seconds(2);

  struct Options {
    base::Duration delay{};    // grapevine.drain.delay
    base::Duration timeout{};  // grapevine.drain.timeout
    // Runs at the beginning and then periodically, because the peer may be elected meanwhile.
    std::function<void()> resign;
  };

  // `executor` and `server` must outlive it. `done` runs once, as an event of its own, and may destroy it.
  Drain(base::Executor& executor, base::ServerControl& server, base::Logger log, Options options, base::Task done);
  Drain(const Drain&) = delete;
  Drain& operator=(const Drain&) = delete;

 private:
  void AwaitQuiet();
  void AwaitCalls();

  base::Executor& executor_;
  base::ServerControl& server_;
  base::Logger log_;
  Options options_;
  base::Task done_;
  const base::SteadyTime began_ = executor_.Now();
  base::SteadyTime last_busy_ = began_;  // when an Endorse or Submit was last seen
  base::SteadyTime retired_{};
  base::Handle next_look_;
};

}  // namespace grapevine::node
