#include "launching/posix_processes.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "config/keys.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr base::Duration kGrace = std::chrono::seconds(5);
constexpr base::Duration kBetweenKills = std::chrono::milliseconds(100);
constexpr std::size_t kMaxLine = std::size_t{64} << 10;  // what a longer one has besides is left out
constexpr std::size_t kPipeBytes = std::size_t{64} << 10;
constexpr int kNotStarted = 127;  // the exit status that shells use

class OwnedDescriptor {
 public:
  explicit OwnedDescriptor(int number = -1) : number_(number) {}
  OwnedDescriptor(OwnedDescriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  OwnedDescriptor& operator=(OwnedDescriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  ~OwnedDescriptor() {
    if (number_ >= 0) close(number_);
  }
  int number() const { return number_; }

 private:
  int number_;
};

// What the new process does until it is the other program: calls of the operating system only, since other threads may
// have held any lock.
[[noreturn]] void Become(const char* path, char* const* arguments, char* const* variables, int errors, pid_t parent) {
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (getppid() != parent) _exit(kNotStarted);
  setpgid(0, 0);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  signal(SIGPIPE, SIG_DFL);
  const int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
  dup2(nothing, STDIN_FILENO);
  dup2(nothing, STDOUT_FILENO);
  dup2(errors, STDERR_FILENO);
  close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
  execve(path, arguments, variables);
  static constexpr char kRefusal[] = "it cannot be executed: look at its mode, and at its first line\n";
  static_cast<void>(!write(STDERR_FILENO, kRefusal, sizeof(kRefusal) - 1));
  _exit(kNotStarted);
}

std::vector<char*> PointersTo(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

std::vector<std::string> ValuesOf(const std::vector<std::string>& variables) {
  std::vector<std::string> values;
  for (const std::string& name : variables) {
    if (config::IsSecretVariable(name)) continue;
    if (const char* const value = std::getenv(name.c_str()); value != nullptr) values.push_back(name + "=" + value);
  }
  return values;
}

Result<pid_t> Fork(const base::Program& program, int errors) {
  std::vector<std::string> arguments = {program.path};
  std::ranges::copy(program.arguments, std::back_inserter(arguments));
  std::vector<std::string> variables = ValuesOf(program.variables);
  const std::vector<char*> argument_pointers = PointersTo(arguments);
  const std::vector<char*> variable_pointers = PointersTo(variables);
  const pid_t parent = getpid();
  const pid_t process = fork();
  if (process == 0) {
    Become(program.path.c_str(), argument_pointers.data(), variable_pointers.data(), errors, parent);
  }
  if (process < 0) return Fail(ErrorCode::kIo, "no process can be started: {}", std::strerror(errno));
  setpgid(process, process);  // the child does so, too: the group exists whichever runs first
  return process;
}

}  // namespace

// Leads a group, whose number stays taken until the process has been waited for and all others of the group are gone.
class PosixProcesses::Process {
 public:
  Process(pid_t number, OwnedDescriptor exit, OwnedDescriptor errors, Said said, Ended ended)
      : number_(number),
        exit_(std::move(exit)),
        errors_(std::move(errors)),
        said_(std::move(said)),
        ended_(std::move(ended)) {}

  void Watch(base::IoLoop& loop, std::function<void()> has_ended) {
    watched_exit_ = loop.Watch(exit_.number(), [has_ended = std::move(has_ended)](base::IoReady) { has_ended(); });
    watched_exit_->SetInterest(true, false);
    watched_errors_ = loop.Watch(errors_.number(), [this](base::IoReady) { ReadErrors(); });
    watched_errors_->SetInterest(true, false);
  }

  // The last event unless it is being ended.
  void TellEnd() {
    watched_exit_.reset();
    ReadErrors();
    if (!line_.empty()) Say();
    siginfo_t info{};
    waitid(P_PID, static_cast<id_t>(number_), &info, WEXITED | WNOHANG | WNOWAIT);
    auto ended = std::exchange(ended_, nullptr);
    if (info.si_code != CLD_EXITED) return ended(Fail(ErrorCode::kUnavailable, "signal {}", info.si_status));
    if (info.si_status != 0) return ended(Fail(ErrorCode::kUnavailable, "exit status {}", info.si_status));
    ended({});
  }

  // Nothing is told any more.
  void Silence() {
    is_ending_ = true;
    said_ = nullptr;
    ended_ = nullptr;
  }
  bool is_ending() const { return is_ending_; }
  // Signals the process and all that it has started. Returns false if none of them is left.
  bool Signal(int signal) const { return kill(-number_, signal) == 0; }
  // Whether nothing is left of it.
  bool IsGone() {
    if (!Reap(false)) return false;
    watched_exit_.reset();
    while (waitpid(-number_, nullptr, WNOHANG) > 0) {  // what it has started is this process's in a container
    }
    return !Signal(0);
  }
  // Whether the leader has ended. Waits for that if `blocks`.
  bool Reap(bool blocks) {
    if (!is_reaped_) is_reaped_ = waitpid(number_, nullptr, blocks ? 0 : WNOHANG) != 0;
    return is_reaped_;
  }

  int exit_descriptor() const { return exit_.number(); }
  base::Handle grace;

 private:
  // Reads at most what a pipe holds, so that a process that writes endlessly delays nothing else.
  void ReadErrors() {
    std::array<char, 4096> bytes;
    for (std::size_t taken = 0; taken < kPipeBytes; taken += bytes.size()) {
      const ssize_t count = read(errors_.number(), bytes.data(), bytes.size());
      if (count == 0) watched_errors_.reset();
      if (count <= 0) return;
      Take({bytes.data(), static_cast<std::size_t>(count)});
    }
  }

  void Take(std::string_view text) {
    while (!text.empty()) {
      const std::size_t end = text.find('\n');
      line_.append(text.substr(0, std::min(end, kMaxLine - line_.size())));
      if (end == std::string_view::npos) return;
      Say();
      text.remove_prefix(end + 1);
    }
  }

  void Say() {
    const std::string line = std::exchange(line_, {});
    if (const auto said = said_; said != nullptr) said(line);
  }

  const pid_t number_;
  const OwnedDescriptor exit_;    // readable when it has ended
  const OwnedDescriptor errors_;  // its standard error, which what it has started may have, too
  Said said_;
  Ended ended_;
  std::string line_;  // until it is complete
  bool is_ending_ = false;
  bool is_reaped_ = false;
  std::unique_ptr<base::IoWatch> watched_exit_;
  std::unique_ptr<base::IoWatch> watched_errors_;
};

PosixProcesses::PosixProcesses(base::IoLoop& loop) : loop_(loop) {}

base::Handle PosixProcesses::Start(base::Program program, Said said, Ended ended) {
  const auto refuse = [&](base::Error error) {
    return loop_.After({}, [ended = std::move(ended), error = std::move(error)]() mutable {
      ended(std::unexpected(std::move(error)));
    });
  };
  std::array<int, 2> pipe{};
  if (pipe2(pipe.data(), O_CLOEXEC) != 0) {
    return refuse({.code = ErrorCode::kIo, .message = std::string("no pipe can be opened: ") + std::strerror(errno)});
  }
  OwnedDescriptor errors(pipe[0]);
  const OwnedDescriptor its_end(pipe[1]);
  fcntl(errors.number(), F_SETFL, O_NONBLOCK);
  const auto number = Fork(program, its_end.number());
  if (!number) return refuse(number.error());
  OwnedDescriptor exit(static_cast<int>(syscall(SYS_pidfd_open, *number, 0)));
  if (exit.number() < 0) {
    base::Error error{.code = ErrorCode::kIo,
                      .message = std::string("a process cannot be watched (Linux 5.3 can): ") + std::strerror(errno)};
    kill(-*number, SIGKILL);
    waitpid(*number, nullptr, 0);
    return refuse(std::move(error));
  }
  Process* const process = processes_
                               .emplace_back(std::make_unique<Process>(*number, std::move(exit), std::move(errors),
                                                                       std::move(said), std::move(ended)))
                               .get();
  process->Watch(loop_, [this, process] { process->is_ending() ? End(process) : process->TellEnd(); });
  return base::Handle(lifetime_.Guard([this, process] {
    process->Silence();
    process->Signal(SIGTERM);
    KillAfter(kGrace, process);
    End(process);
  }));
}

// Kills repeatedly until nothing is left: in a container this process has to reap each one.
void PosixProcesses::KillAfter(base::Duration pause, Process* process) {
  process->grace = loop_.After(pause, [this, process] {
    process->Signal(SIGKILL);
    KillAfter(kBetweenKills, process);
    End(process);
  });
}

// Forgets a process that is ending, once nothing is left of it.
void PosixProcesses::End(Process* process) {
  if (!process->IsGone()) return;
  std::erase_if(processes_, [process](const auto& other) { return other.get() == process; });
}

PosixProcesses::~PosixProcesses() {
  for (const auto& process : processes_) process->Signal(SIGTERM);
  const auto end = std::chrono::steady_clock::now() + kGrace;
  for (const auto& process : processes_) {
    pollfd exit{.fd = process->exit_descriptor(), .events = POLLIN, .revents = 0};
    const auto left =
        std::chrono::duration_cast<std::chrono::milliseconds>(end - std::chrono::steady_clock::now()).count();
    poll(&exit, 1, static_cast<int>(std::max<std::int64_t>(left, 0)));
  }
  for (const auto& process : processes_) {
    process->Signal(SIGKILL);
    process->Reap(true);
  }
}

}  // namespace grapevine::runtime
