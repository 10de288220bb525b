// Writes lines to a descriptor without waiting for its reader.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string_view>
#include <thread>

namespace grapevine::runtime {

// A line leaves the process within Write as long as the descriptor takes it, so that not even SIGKILL loses it.
// Otherwise lines wait, in order, for a thread that starts when it is first needed; a process that aborts or crashes
// gives that thread two seconds. Calls must not overlap, and a forked child must not use its parent's writer.
class LogWriter {
 public:
  // `descriptor` is borrowed, and its flags are not changed: other processes share them.
  LogWriter(int descriptor, std::size_t max_waiting_bytes);
  // Discards the lines that still wait. A thread that is blocked ends by itself.
  ~LogWriter();
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;

  // Returns false if the line is dropped: the descriptor has failed, or the bound was exceeded and lines still wait.
  bool Write(std::string_view line);
  // Waits until no line waits, and returns false if `end` comes first.
  bool Flush(std::chrono::steady_clock::time_point end);
  // Replaces the two seconds, for all writers of the process.
  static void SetCrashWait(std::chrono::milliseconds time);

 private:
  enum class Way { kWrite, kSend, kThreadOnly };
  struct Backlog;

  // Removes from `line` what the descriptor takes at once. Returns false if it fails.
  bool WriteAtOnce(std::string_view& line) const;
  bool StartThread();

  const int descriptor_;
  const std::size_t max_waiting_bytes_;
  Way way_ = Way::kWrite;
  int reopened_ = -1;  // the same pipe or terminal, opened so that it does not block
  bool is_overflowing_ = false;
  const std::shared_ptr<Backlog> backlog_;  // shared with the thread
  std::thread thread_;
};

}  // namespace grapevine::runtime
