// Carries tasks between the main loop and the loop of one I/O thread (docs/internals/io-threads.md).
#pragma once

#include <utility>
#include <vector>

#include "base/handle.h"
#include "base/io_loop.h"

namespace grapevine::base {

// A loop collects what it sends during a turn, and posts it to the other loop as one batch before it waits. The tasks
// of a direction run once and in order, and are destroyed where they run. Each direction's members belong to its
// sender, so Executor::Post is the only call that two threads share.
//
// It borrows both loops. Destroy it on the main loop when the I/O loop has stopped; unposted tasks are then dropped. No
// method fails or blocks, and senders bound what they have in flight.
class Crossing {
 public:
  Crossing(IoLoop& main, IoLoop& io) : io_(io), to_io_(main, io), to_main_(io, main) {}

  // Call these on the main loop. FlushToIo posts the batch at once, for a main loop that may never run again.
  void ToIo(Task task) { to_io_.Send(std::move(task)); }
  void FlushToIo() { to_io_.Flush(); }

  // Call these on the I/O loop.
  void ToMain(Task task) { to_main_.Send(std::move(task)); }
  IoLoop& io_loop() const { return io_; }

 private:
  // The alignment keeps the two senders from writing to one cache line.
  class alignas(64) Direction {
   public:
    Direction(IoLoop& from, Executor& to) : from_(from), to_(to) {}
    Direction(const Direction&) = delete;
    Direction& operator=(const Direction&) = delete;

    void Send(Task task) {
      if (batch_.empty()) {
        batch_.reserve(kUsualBatch);
        flush_ = from_.BeforeWait([this] { Flush(); });
      }
      batch_.push_back(std::move(task));
    }
    void Flush() {
      flush_.Reset();
      to_.Post([batch = std::exchange(batch_, {})]() mutable {
        for (Task& task : batch) std::exchange(task, nullptr)();
      });
    }

   private:
    static constexpr std::size_t kUsualBatch = 16;

    IoLoop& from_;
    Executor& to_;
    std::vector<Task> batch_;
    Handle flush_;
  };

  IoLoop& io_;
  Direction to_io_;
  Direction to_main_;
};

}  // namespace grapevine::base
