// Lets a command be written step after step although everything happens on an event loop.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "os/event_loop.h"

namespace grapevine::tools {

// Runs the loop while its caller waits. It must not be used inside an event of that loop.
class Waiter {
 public:
  static constexpr base::Duration kForever = std::chrono::hours(24 * 365 * 100);

  // `loop` must outlive it.
  explicit Waiter(runtime::EventLoop& loop) : loop_(loop) {}

  runtime::EventLoop& loop() { return loop_; }
  // Ends the current wait and all later ones with kCancelled. An event may call it.
  void Interrupt() { is_interrupted_ = true; }
  bool is_interrupted() const { return is_interrupted_; }

  // Waits until `reached` holds after some event. kTimeout names `what` if `limit` passes first.
  base::Result<void> Until(const std::function<bool()>& reached, base::Duration limit, std::string_view what) {
    if (!loop_.RunUntil([&] { return is_interrupted_ || reached(); }, limit)) {
      return base::Fail(base::ErrorCode::kTimeout, "gave up waiting for {} after {} s", what,
                        std::chrono::duration_cast<std::chrono::seconds>(limit).count());
    }
    if (is_interrupted_) return base::Fail(base::ErrorCode::kCancelled, "interrupted");
    return {};
  }

  // Calls `begin` with a callback, and waits for the Result<T> that the callback gets. `begin` returns the handle of
  // the operation.
  template <typename T, typename Begin>
  base::Result<T> For(Begin begin, base::Duration limit, std::string_view what) {
    std::optional<base::Result<T>> outcome;
    const base::Lifetime waiting;
    const base::Handle operation = begin(waiting.Guard([&](base::Result<T> result) { outcome = std::move(result); }));
    GRAPEVINE_TRY(Until([&] { return outcome.has_value(); }, limit, what));
    return std::move(*outcome);
  }

 private:
  runtime::EventLoop& loop_;
  bool is_interrupted_ = false;
};

}  // namespace grapevine::tools
