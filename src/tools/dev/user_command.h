// The command of `grapevine dev --run`: a line for the shell, with the user's terminal.
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>

#include "base/io_loop.h"
#include "dev/dev_layout.h"
#include "dev/running_networks.h"

namespace grapevine::tools {

// The command leads a group of processes, so that all it has started can be ended. One executor, the loop's.
class UserCommand {
 public:
  // The command gets this process's environment with `variables`, and finds this program as `grapevine`. The
  // entry's cleaner knows of it before it runs.
  static base::Result<std::unique_ptr<UserCommand>> Start(base::IoLoop& loop, const std::string& line,
                                                          const DevVariables& variables, const NetworkEntry& entry);
  // Asks the command to end if it still runs, and waits five seconds at most; then kills what is left of its group.
  ~UserCommand();
  UserCommand(const UserCommand&) = delete;
  UserCommand& operator=(const UserCommand&) = delete;

  // Returns the exit status as shells give it, or nothing while the command runs.
  std::optional<int> status() const { return status_; }

 private:
  UserCommand() = default;

  pid_t process_ = 0;
  int exit_ = -1;  // readable when the process has ended
  bool has_terminal_ = false;
  std::unique_ptr<base::IoWatch> watch_;
  std::optional<int> status_;
};

// A shell reports a process that a signal has ended with this status plus the signal's number.
inline constexpr int kSignalStatus = 128;

}  // namespace grapevine::tools
