// A loop with real descriptors and threads whose time moves only when the test says so. No timeout of the code on it
// can expire because the machine is slow, and no test has to wait for one.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "os/event_loop.h"
#include "os/worker_pool.h"

namespace grapevine::test {

// Handles the descriptors that are ready, the timers that are due and the tasks that are posted, without waiting.
inline void RunOneTurn(runtime::EventLoop& loop) {
  bool has_run = false;
  loop.Post([&] { has_run = true; });
  EXPECT_TRUE(loop.RunUntil([&] { return has_run; }, std::chrono::minutes(1)));
}

// The test runs `real`, which must outlive this object. Timers without a delay run there at once.
class ManualTimeLoop final : public base::IoLoop {
 public:
  explicit ManualTimeLoop(runtime::EventLoop& real) : real_(real), now_(real.Now()), wall_now_(real.WallNow()) {}

  // Moves the time forward and runs the timers that become due. One turn of the real loop precedes each step.
  void Advance(base::Duration duration) {
    const base::SteadyTime end = now_ + duration;
    for (RunOneTurn(real_); !timers_->empty() && timers_->begin()->first.first <= end; RunOneTurn(real_)) {
      RunNextTimer();
    }
    SetTime(end);
  }
  // Runs the loop until `done` holds, and moves to the next timer whenever neither this loop nor the workers have
  // anything to do. Returns false if `limit` passes first. The time does not wait for other threads or processes.
  bool AdvanceUntil(const std::function<bool()>& done, const runtime::WorkerPool& workers, base::Duration limit) {
    const base::SteadyTime end = now_ + limit;
    bool is_done = false;
    const auto is_done_or_idle = [&] {
      is_done = done();
      return is_done || workers.in_flight() == 0;
    };
    while (real_.RunUntil(is_done_or_idle, std::chrono::minutes(1)) && !is_done) {
      const std::uint64_t before = *events_;
      RunOneTurn(real_);
      if (*events_ != before || workers.in_flight() > 0) continue;
      if (timers_->empty() || timers_->begin()->first.first > end) return done();
      RunNextTimer();
    }
    return is_done;
  }
  // Moves the time as if the process were suspended: the timers that become due run late, at the next Advance.
  void Suspend(base::Duration duration) { SetTime(now_ + duration); }
  // Counts the timers that wait for Advance.
  std::size_t timers() const { return timers_->size(); }

  base::Handle After(base::Duration delay, base::Task task) override {
    if (delay <= base::Duration::zero()) return real_.After(delay, Counted(std::move(task)));
    const Timers::key_type key{now_ + delay, next_id_++};
    timers_->emplace(key, std::move(task));
    return base::Handle([weak = std::weak_ptr(timers_), key] {
      // The task is destroyed outside of the map, since its destructor may cancel other timers.
      if (const auto timers = weak.lock()) (void)timers->extract(key);
    });
  }
  base::SteadyTime Now() const override { return now_; }
  base::WallTime WallNow() const override { return wall_now_; }
  void Post(base::Task task) override { real_.Post(Counted(std::move(task))); }
  base::Handle BeforeWait(base::Task task) override { return real_.BeforeWait(Counted(std::move(task))); }
  std::unique_ptr<base::IoWatch> Watch(int descriptor, std::function<void(base::IoReady)> ready) override {
    return real_.Watch(descriptor, Counted(std::move(ready)));
  }

 private:
  using Timers = std::map<std::pair<base::SteadyTime, std::uint64_t>, base::Task>;

  template <typename Callback>
  Callback Counted(Callback callback) const {
    return [events = events_, inner = std::move(callback)](auto... arguments) mutable {
      ++*events;
      inner(arguments...);
    };
  }
  void RunNextTimer() {
    auto timer = timers_->extract(timers_->begin());
    SetTime(std::max(now_, timer.key().first));
    timer.mapped()();
  }
  void SetTime(base::SteadyTime time) {
    wall_now_ += time - now_;
    now_ = time;
  }

  runtime::EventLoop& real_;
  base::SteadyTime now_;
  base::WallTime wall_now_;
  std::uint64_t next_id_ = 0;
  const std::shared_ptr<std::uint64_t> events_ = std::make_shared<std::uint64_t>();
  std::shared_ptr<Timers> timers_ = std::make_shared<Timers>();
};

}  // namespace grapevine::test
