// The tests of the transport run their connections on I/O threads if GRAPEVINE_TEST_IO_THREADS is set.
#pragma once

#include <cstdlib>
#include <memory>
#include <vector>

#include "os/io_thread.h"
#include "rpc/io_threads.h"
#include "support/manual_time_loop.h"

namespace grapevine::rpc {

// It must outlive the connections that use it.
class TestThreads {
 public:
  static bool AreOn() { return std::getenv("GRAPEVINE_TEST_IO_THREADS") != nullptr; }

  TestThreads(runtime::EventLoop& loop, test::ManualTimeLoop& time) : loop_(loop), time_(time) {}
  ~TestThreads() {
    if (manual_ != nullptr) test::RunOneTurn(loop_);
  }

  // Returns `options` for a server or transport on `loop`. Manual time must also reach the I/O half of a connection,
  // so that half then runs on the same loop, behind a crossing.
  template <typename Options>
  Options Apply(Options options, const base::IoLoop& loop) {
    if (!AreOn() || options.io_threads != nullptr) return options;
    if (&loop == &time_ && manual_ == nullptr) manual_ = std::make_shared<base::Crossing>(time_, time_);
    options.io_threads = std::make_shared<IoThreads>(&loop == &time_ ? std::vector{manual_} : real_);
    return options;
  }

 private:
  runtime::EventLoop& loop_;
  test::ManualTimeLoop& time_;
  const std::vector<std::shared_ptr<base::Crossing>> real_ = runtime::StartIoThreads(loop_, AreOn() ? 2 : 0).value();
  std::shared_ptr<base::Crossing> manual_;
};

}  // namespace grapevine::rpc
