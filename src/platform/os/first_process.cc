#include "os/first_process.h"

#include <sys/auxv.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <initializer_list>

namespace grapevine::runtime {
namespace {

[[noreturn]] void SuperviseProgram(pid_t program, const sigset_t& signals) {
  constexpr int kSignalStatusBase = 128;
  while (true) {
    siginfo_t info{};
    const int signal = sigwaitinfo(&signals, &info);
    // A terminal sends its keys' signals to the child, too, and a second SIGINT would cut an orderly stop short.
    const bool is_key = info.si_code == SI_KERNEL && (signal == SIGINT || signal == SIGQUIT);
    if (signal > 0 && signal != SIGCHLD && !is_key) kill(program, signal);
    int status = 0;
    for (pid_t ended = 0; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended == program) _exit(WIFEXITED(status) ? WEXITSTATUS(status) : kSignalStatusBase + WTERMSIG(status));
    }
  }
}

}  // namespace

void SuperviseIfFirstProcess(char** argv) {
  if (getpid() != 1) return;
  sigset_t signals;
  sigset_t before;
  sigemptyset(&signals);
  for (const int signal : {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGABRT, SIGTERM, SIGUSR1, SIGUSR2})
    sigaddset(&signals, signal);
  sigprocmask(SIG_BLOCK, &signals, &before);
  std::signal(SIGCHLD, SIG_DFL);  // If it were ignored, the child would leave no status.
  const pid_t program = fork();
  if (program > 0) SuperviseProgram(program, signals);
  sigprocmask(SIG_SETMASK, &before, nullptr);
  // The allocator's background thread does not survive fork. If the program cannot be executed, this copy continues.
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes the path's address as a number.
  if (program == 0) execv(reinterpret_cast<const char*>(getauxval(AT_EXECFN)), argv);
}

}  // namespace grapevine::runtime
