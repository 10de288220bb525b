#include "cli/output_end.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <iostream>

namespace grapevine::tools {

namespace {

std::atomic<int> stop_descriptor = -1;

void TellStop(int /*signal*/) {
  const int error = errno;
  const std::uint64_t one = 1;
  [[maybe_unused]] const auto written = write(stop_descriptor, &one, sizeof one);
  errno = error;
}

// Open as long as the process lives: a signal may still be on its way when nobody waits for it any more.
int OpenStopDescriptor() {
  static const int descriptor = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (descriptor < 0) std::abort();
  std::uint64_t earlier = 0;
  [[maybe_unused]] const auto read_back = read(descriptor, &earlier, sizeof earlier);
  stop_descriptor = descriptor;
  return descriptor;
}

// What it was before. A signal that is ignored stays so: shells start jobs in the background like that.
struct sigaction TakeSignal(int signal, void (*handler)(int)) {
  struct sigaction action{};
  struct sigaction before{};
  action.sa_handler = handler;
  action.sa_flags = static_cast<int>(SA_RESTART | SA_RESETHAND);
  sigaction(signal, &action, &before);
  if (before.sa_handler == SIG_IGN) sigaction(signal, &before, nullptr);
  return before;
}

bool IsPipe(int descriptor) {
  struct stat status{};
  return fstat(descriptor, &status) == 0 && (S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode));
}

}  // namespace

OutputEnd::OutputEnd(std::ostream& out) : out_(out), stop_(OpenStopDescriptor()) {
  if (out.rdbuf() == std::cout.rdbuf() && IsPipe(STDOUT_FILENO)) output_ = STDOUT_FILENO;
  before_ = {TakeSignal(SIGINT, TellStop), TakeSignal(SIGTERM, TellStop), TakeSignal(SIGPIPE, SIG_IGN)};
}

OutputEnd::~OutputEnd() {
  sigaction(SIGINT, &before_[0], nullptr);
  sigaction(SIGTERM, &before_[1], nullptr);
  sigaction(SIGPIPE, &before_[2], nullptr);
}

bool OutputEnd::Await(base::Duration duration) const {
  pollfd watched[] = {{.fd = stop_, .events = POLLIN, .revents = 0}, {.fd = output_, .events = 0, .revents = 0}};
  const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
  // Only the signals that end it interrupt this.
  return poll(watched, 2, static_cast<int>(milliseconds)) != 0;
}

base::Result<bool> OutputEnd::Print(base::ByteView text) {
  errno = 0;
  out_.write(text.data(), static_cast<std::streamsize>(text.size())).flush();
  const bool is_file = out_.rdbuf() == std::cout.rdbuf() && output_ < 0;
  // What is no file on a disk has nothing to sync.
  if (out_ && (!is_file || fdatasync(STDOUT_FILENO) == 0 || errno == EINVAL || errno == EROFS)) return true;
  if (errno == EPIPE) return false;
  return base::Fail(base::ErrorCode::kIo, "cannot write the output: {}", std::strerror(errno));
}

}  // namespace grapevine::tools
