// Lets the executor try a read that usually needs no disk, and so saves the way to a worker and back
// (docs/internals/design.md#why-does-the-event-loop-read).
#pragma once

#include <cstddef>

#include "base/error_cause.h"
#include "base/handle.h"
#include "base/result.h"

namespace grapevine::base {

// Marks a snapshot of a KeyValueIndex whose Get obeys a ReadAttempt. No other store may be read during one.
class AttemptableIndex {
 public:
  virtual ~AttemptableIndex() = default;
};

// An attempt belongs to the thread that makes it, so it passes through all layers of an ordinary read.
class ReadAttempt {
 public:
  // An attempt gives up rather than read or copy more than this.
  static constexpr std::size_t kMaxBytes = std::size_t{16} << 10;

  // Returns the Result of `read`. If WouldWait holds for it, it says nothing about the key or the store, and the caller
  // lets a worker repeat the read. So `read` must record nothing if it fails.
  template <typename Read>
  static auto Run(Read read) {
    stage_ = Stage::kRunning;
    const Handle end([] { stage_ = Stage::kNone; });
    return read();
  }
  template <typename T>
  static bool WouldWait(const Result<T>& result) {
    return !result && result.error().cause == ErrorCause::kWouldWait;
  }

  // Stores ask whether this thread makes an attempt, and end it where they would wait.
  static bool is_running() { return stage_ != Stage::kNone; }
  static bool has_given_up() { return stage_ == Stage::kGivenUp; }
  static std::unexpected<Error> GiveUp() {
    if (is_running()) stage_ = Stage::kGivenUp;
    return std::unexpected(Error{ErrorCode::kCancelled, "it would wait", ErrorCause::kWouldWait});
  }

  // An event loop says whether its thread is too busy for attempts.
  static bool is_thread_busy() { return is_thread_busy_; }
  static void SetThreadBusy(bool is_busy) { is_thread_busy_ = is_busy; }

 private:
  enum class Stage { kNone, kRunning, kGivenUp };

  static inline thread_local Stage stage_ = Stage::kNone;
  static inline thread_local bool is_thread_busy_ = false;
};

}  // namespace grapevine::base
