#include "os/log_writer.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <condition_variable>
#include <csignal>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <system_error>

#include "os/crash_guard.h"
#include "os/thread_name.h"

namespace grapevine::runtime {
namespace {

// A signal handler uses these, so they are static.
std::atomic<int> crash_wait_milliseconds = 2000;
std::atomic<int> writers_with_backlog = 0;
std::atomic<int> backlog_end_event = -1;
std::array<struct sigaction, NSIG> actions_before_log{};

void AwaitLogAndCrash(int signal) {
  sigaction(signal, &actions_before_log[static_cast<std::size_t>(signal)], nullptr);
  pollfd ended{.fd = backlog_end_event, .events = POLLIN, .revents = 0};
  eventfd_t earlier = 0;
  eventfd_read(ended.fd, &earlier);
  if (writers_with_backlog > 0) poll(&ended, 1, crash_wait_milliseconds);
  raise(signal);
}

void AwaitLogAtCrashes() {
  static std::once_flag once;
  std::call_once(once, [] {
    backlog_end_event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    struct sigaction action{};
    action.sa_handler = AwaitLogAndCrash;
    action.sa_flags = SA_ONSTACK;
    for (const int signal : kCrashSignals) {
      sigaction(signal, nullptr, &actions_before_log[static_cast<std::size_t>(signal)]);
      sigaction(signal, &action, nullptr);
    }
  });
}

// A write to such a file waits for a server, and no flag prevents that.
bool IsFileOnServer(int descriptor) {
  // These are the types of NFS, CIFS, SMB 2, Ceph, 9P and FUSE.
  constexpr std::array<std::uint32_t, 6> kTypes = {0x6969, 0xff534d42, 0xfe534d42, 0x00c36400, 0x01021997, 0x65735546};
  struct statfs system{};
  return fstatfs(descriptor, &system) == 0 && std::ranges::count(kTypes, static_cast<std::uint32_t>(system.f_type)) > 0;
}

// Another process may have made the descriptor non-blocking.
void WriteWholeLine(int descriptor, std::string_view line) {
  while (!line.empty()) {
    const ssize_t written = write(descriptor, line.data(), line.size());
    pollfd writable{.fd = descriptor, .events = POLLOUT, .revents = 0};
    if (written > 0) {
      line.remove_prefix(static_cast<std::size_t>(written));
    } else if (written < 0 && errno == EAGAIN) {
      poll(&writable, 1, -1);
    } else if (written == 0 || errno != EINTR) {
      return;
    }
  }
}

}  // namespace

struct LogWriter::Backlog {
  // The thread runs this. Each line has a write of its own, so that other writers of a pipe do not split it.
  void Drain(int descriptor) {
    std::unique_lock lock(mutex);
    while (true) {
      changed.wait(lock, [this] { return is_closed || !lines.empty(); });
      if (is_closed) return;
      const std::string line = std::move(lines.front());
      lines.pop_front();
      lock.unlock();
      WriteWholeLine(descriptor, line);
      lock.lock();
      if (!is_closed) Release(line.size());
    }
  }

  // The caller holds the mutex.
  void Release(std::size_t count) {
    bytes -= count;
    if (bytes > 0) return;
    if (--writers_with_backlog == 0) eventfd_write(backlog_end_event, 1);
    changed.notify_all();
  }

  std::mutex mutex;  // guards the members below
  std::condition_variable changed;
  std::deque<std::string> lines;
  std::size_t bytes = 0;  // of `lines`, and of the one that is being written
  bool is_closed = false;
};

LogWriter::LogWriter(int descriptor, std::size_t max_waiting_bytes)
    : descriptor_(descriptor), max_waiting_bytes_(max_waiting_bytes), backlog_(std::make_shared<Backlog>()) {
  struct stat status{};
  if (fstat(descriptor, &status) != 0) return;
  if (S_ISSOCK(status.st_mode)) {
    way_ = Way::kSend;
  } else if (S_ISFIFO(status.st_mode) || isatty(descriptor) == 1) {
    const std::string path = "/proc/self/fd/" + std::to_string(descriptor);
    reopened_ = open(path.c_str(), O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (reopened_ < 0) way_ = Way::kThreadOnly;
  } else if (IsFileOnServer(descriptor)) {
    way_ = Way::kThreadOnly;
  }
}

LogWriter::~LogWriter() {
  if (reopened_ >= 0) close(reopened_);
  if (!thread_.joinable()) return;
  std::unique_lock lock(backlog_->mutex);
  const bool is_blocked = backlog_->bytes > 0;
  if (is_blocked) backlog_->Release(backlog_->bytes);
  backlog_->is_closed = true;
  backlog_->changed.notify_all();
  lock.unlock();
  is_blocked ? thread_.detach() : thread_.join();
}

bool LogWriter::Write(std::string_view line) {
  const std::lock_guard lock(backlog_->mutex);
  if (backlog_->bytes == 0) {
    is_overflowing_ = false;
    if (!WriteAtOnce(line)) return false;
    if (line.empty()) return true;
    if (!StartThread()) return false;
    ++writers_with_backlog;
  } else if (is_overflowing_ || backlog_->bytes + line.size() > max_waiting_bytes_) {
    is_overflowing_ = true;  // One long gap is easier to read than many short ones.
    return false;
  }
  backlog_->lines.emplace_back(line);
  backlog_->bytes += line.size();
  backlog_->changed.notify_all();
  return true;
}

bool LogWriter::Flush(std::chrono::steady_clock::time_point end) {
  std::unique_lock lock(backlog_->mutex);
  return backlog_->changed.wait_until(lock, end, [this] { return backlog_->bytes == 0; });
}

void LogWriter::SetCrashWait(std::chrono::milliseconds time) {
  crash_wait_milliseconds = static_cast<int>(time.count());
}

bool LogWriter::WriteAtOnce(std::string_view& line) const {
  while (way_ != Way::kThreadOnly && !line.empty()) {
    const ssize_t written = way_ == Way::kSend
                                ? send(descriptor_, line.data(), line.size(), MSG_DONTWAIT | MSG_NOSIGNAL)
                                : write(reopened_ >= 0 ? reopened_ : descriptor_, line.data(), line.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return written < 0 && errno == EAGAIN;
    line.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

// The thread takes no signals: it may start before the process has blocked those that its event loop reads.
bool LogWriter::StartThread() {
  if (thread_.joinable()) return true;
  // The thread has a descriptor of its own, because it may outlive the borrowed one.
  const int own = fcntl(descriptor_, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
  if (own < 0) return false;
  AwaitLogAtCrashes();
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  try {
    thread_ = std::thread([backlog = backlog_, own] {
      NameThisThread("log");
      backlog->Drain(own);
      close(own);
    });
  } catch (const std::system_error&) {
    close(own);
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return thread_.joinable();
}

}  // namespace grapevine::runtime
