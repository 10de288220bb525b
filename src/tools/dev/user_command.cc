#include "dev/user_command.h"

#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <sstream>
#include <string_view>
#include <vector>

#include "dev/dev_files.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr int kGraceMilliseconds = 5000;
constexpr int kShellNotStarted = 127;

// Returns Go's default flags. The variable hides what `go env -w` has written to Go's own file.
std::string ReadGoFlags(const runtime::ProcessEnvironment& environment) {
  const auto variable = [&](const char* name, const std::string& fallback) {
    const std::string value = runtime::ReadVariable(environment, name);
    return value.empty() ? fallback : value;
  };
  const std::string file =
      variable("GOENV", variable("XDG_CONFIG_HOME", variable("HOME", "") + "/.config") + "/go/env");
  std::istringstream lines(file == "off" ? "" : ReadPlainFile(file, "Go's settings").value_or(""));
  constexpr std::string_view kKey = "GOFLAGS=";
  std::string stored;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(kKey)) stored = line.substr(kKey.size());
  }
  return variable("GOFLAGS", stored);
}

std::vector<std::string> CommandEnvironment(const DevVariables& variables, const NetworkEntry& entry) {
  runtime::ProcessEnvironment environment = runtime::ReadProcessEnvironment();
  for (const auto& [name, value] : variables) environment[name] = value;
  // Go's test cache knows nothing of chaincodes, and any -count turns it off. A later one of the user's wins.
  environment["GOFLAGS"] = "-count=1 " + ReadGoFlags(environment);
  std::error_code error;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", error);
  std::string& path = environment.try_emplace("PATH", "/usr/local/bin:/usr/bin:/bin").first->second;
  // A folder that the user has in PATH keeps its place, or /usr/bin would hide the user's own tools.
  const std::string folder = program.parent_path().string();
  if (!error && !(":" + path + ":").contains(":" + folder + ":")) path = folder + ":" + path;
  // The program's file may have another name, or another version may come first. If no link can be made, PATH decides.
  const std::string links = entry.path() + "/path";
  if (!error && std::filesystem::create_directory(links, error))
    std::filesystem::create_symlink(program, links + "/grapevine", error);
  if (!error) path = links + ":" + path;
  std::vector<std::string> assignments;
  for (const auto& [name, value] : environment) assignments.push_back(name + "=" + value);
  return assignments;
}

// The new process makes calls of the operating system only, since other threads may have held any lock.
[[noreturn]] void BecomeShell(char* const* arguments, char* const* environment, bool takes_terminal,
                              const NetworkEntry& entry) {
  setpgid(0, 0);
  entry.EndAfterKill(getpid());
  if (takes_terminal) {
    tcsetpgrp(STDIN_FILENO, getpid());
    signal(SIGTSTP, SIG_IGN);  // no shell would get the terminal back
  }
  signal(SIGTTOU, SIG_DFL);
  signal(SIGPIPE, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
  execve("/bin/sh", arguments, environment);
  _exit(kShellNotStarted);
}

}  // namespace

Result<std::unique_ptr<UserCommand>> UserCommand::Start(base::IoLoop& loop, const std::string& line,
                                                        const DevVariables& variables, const NetworkEntry& entry) {
  std::array<std::string, 3> words = {"sh", "-c", line};
  const std::array<char*, 4> arguments = {words[0].data(), words[1].data(), words[2].data(), nullptr};
  std::vector<std::string> assignments = CommandEnvironment(variables, entry);
  std::vector<char*> environment;
  for (std::string& assignment : assignments) environment.push_back(assignment.data());
  environment.push_back(nullptr);

  std::unique_ptr<UserCommand> command(new UserCommand);
  command->has_terminal_ = tcgetpgrp(STDIN_FILENO) == getpgrp();
  std::signal(SIGTTOU, SIG_IGN);  // this process goes on writing to the terminal, and takes it back at the end
  const pid_t process = fork();
  if (process == 0) BecomeShell(arguments.data(), environment.data(), command->has_terminal_, entry);
  if (process < 0) return Fail(ErrorCode::kIo, "--run: no process can be started: {}", std::strerror(errno));
  command->process_ = process;
  setpgid(process, process);
  command->exit_ = static_cast<int>(syscall(SYS_pidfd_open, process, 0));
  if (command->exit_ < 0) return Fail(ErrorCode::kIo, "--run: a process cannot be watched: {}", std::strerror(errno));
  command->watch_ = loop.Watch(command->exit_, [self = command.get()](base::IoReady) {
    siginfo_t info{};
    waitid(P_PID, static_cast<id_t>(self->process_), &info, WEXITED | WNOWAIT);
    self->status_ = info.si_code == CLD_EXITED ? info.si_status : kSignalStatus + info.si_status;
    self->watch_.reset();
  });
  command->watch_->SetInterest(true, false);
  return command;
}

// The leader is reaped last, so that the number of its group cannot belong to another one meanwhile.
UserCommand::~UserCommand() {
  if (process_ == 0) return;
  watch_.reset();
  kill(-process_, SIGTERM);
  if (exit_ >= 0) {
    pollfd exit{.fd = exit_, .events = POLLIN, .revents = 0};
    poll(&exit, 1, kGraceMilliseconds);
    close(exit_);
  }
  kill(-process_, SIGKILL);
  waitpid(process_, nullptr, 0);
  if (has_terminal_) tcsetpgrp(STDIN_FILENO, getpgrp());
}

}  // namespace grapevine::tools
