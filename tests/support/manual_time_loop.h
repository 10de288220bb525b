// A loop with real descriptors and threads whose time moves only when the test says so. No timeout of the code on it
// can expire because the machine is slow, and no test has to wait for one.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "os/event_loop.h"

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
      auto timer = timers_->extract(timers_->begin());
      SetTime(timer.key().first);
      timer.mapped()();
    }
    SetTime(end);
  }
  // Counts the timers that wait for Advance.
  std::size_t timers() const { return timers_->size(); }

  base::Handle After(base::Duration delay, base::Task task) override {
    if (delay <= base::Duration::zero()) return real_.After(delay, std::move(task));
    const Timers::key_type key{now_ + delay, next_id_++};
    timers_->emplace(key, std::move(task));
    return base::Handle([weak = std::weak_ptr(timers_), key] {
      // The task is destroyed outside of the map, since its destructor may cancel other timers.
      if (const auto timers = weak.lock()) (void)timers->extract(key);
    });
  }
  base::SteadyTime Now() const override { return now_; }
  base::WallTime WallNow() const override { return wall_now_; }
  void Post(base::Task task) override { real_.Post(std::move(task)); }
  base::Handle BeforeWait(base::Task task) override { return real_.BeforeWait(std::move(task)); }
  std::unique_ptr<base::IoWatch> Watch(int descriptor, std::function<void(base::IoReady)> ready) override {
    return real_.Watch(descriptor, std::move(ready));
  }

 private:
  using Timers = std::map<std::pair<base::SteadyTime, std::uint64_t>, base::Task>;

  void SetTime(base::SteadyTime time) {
    wall_now_ += time - now_;
    now_ = time;
  }

  runtime::EventLoop& real_;
  base::SteadyTime now_;
  base::WallTime wall_now_;
  std::uint64_t next_id_ = 0;
  std::shared_ptr<Timers> timers_ = std::make_shared<Timers>();
};

}  // namespace grapevine::test
