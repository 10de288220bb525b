// Keeps keys and private data inside a process that crashes (docs/operate/security.md#crashes).
#pragma once

#include <array>
#include <csignal>
#include <memory>
#include <string_view>

namespace grapevine::runtime {

inline constexpr std::array kCrashSignals = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP};

// Allows or forbids core dumps of this process. Forbidding them also keeps debuggers and /proc/PID/mem from every user
// but root. Programs that the process executes are not affected. Any thread.
void AllowCoreDumps(bool is_allowed);
// Applies the last choice again, if there was one. The kernel forgets it whenever the user or the group changes.
void RestoreCoreDumpChoice();

// Makes a crash write `program`, the signal and a backtrace to standard error, and then end the process with that
// signal. The backtrace has only addresses of code. Call it once, in `main`, before any thread starts.
void ReportCrashes(std::string_view program);

// While this object lives, the thread that has made it can also report an overflow of its stack.
class CrashStack {
 public:
  CrashStack();
  ~CrashStack();
  CrashStack(const CrashStack&) = delete;
  CrashStack& operator=(const CrashStack&) = delete;

 private:
  std::unique_ptr<char[]> memory_;  // null if the thread has a stack for signals already, as under a sanitizer
};

}  // namespace grapevine::runtime
