#include "dev/coverage.h"

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <vector>

#include "base/ascii.h"
#include "dev/dev_files.h"

namespace grapevine::tools {

namespace {

constexpr int kCoverageTimeoutMilliseconds = 30'000;

bool HasAssignment(const std::filesystem::path& process, const std::string& assignment) {
  std::ifstream file(process / "environ");
  for (std::string one; std::getline(file, one, '\0');) {
    if (one == assignment) return true;
  }
  return false;
}

// Returns a descriptor for each process that the builder has marked. They need not be children of this process, as
// below `npm start`. A descriptor is opened before the check, so that a reused process id gets no signal.
std::vector<int> OpenCoveredProcesses(const DevLayout& layout) {
  const std::string mark = "GRAPEVINE_COVERED_BY=" + layout.own();
  std::vector<int> processes;
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end; entry.increment(error)) {
    const auto id = base::ParseNumber<pid_t>(entry->path().filename().string());
    const int process = id ? static_cast<int>(syscall(SYS_pidfd_open, *id, 0)) : -1;
    if (process < 0) continue;
    if (HasAssignment(entry->path(), mark)) {
      processes.push_back(process);
    } else {
      close(process);
    }
  }
  return processes;
}

}  // namespace

base::Result<void> RequestCoverage(const std::string& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (!error && access(folder.c_str(), W_OK) != 0) error.assign(errno, std::generic_category());
  if (error) {
    return base::Fail(base::ErrorCode::kIo, "--coverage: cannot write in '{}': {}; name another folder", folder,
                      error.message());
  }
  setenv(kCoverageVariable, FullPath(folder).c_str(), 1);
  return {};
}

base::Result<void> CollectCoverage(const DevLayout& layout) {
  const std::array<const char*, 3> variables = {kCoverageVariable, "GOCOVERDIR", "NODE_V8_COVERAGE"};
  if (std::ranges::none_of(variables, [](const char* name) { return std::getenv(name) != nullptr; })) return {};
  const std::vector<int> processes = OpenCoveredProcesses(layout);
  for (const int process : processes) syscall(SYS_pidfd_send_signal, process, SIGTERM, nullptr, 0);
  bool is_late = false;
  for (const int process : processes) {
    pollfd exit{.fd = process, .events = POLLIN, .revents = 0};
    is_late = is_late || poll(&exit, 1, kCoverageTimeoutMilliseconds) != 1;
    close(process);
  }
  if (!is_late) return {};
  return base::Fail(base::ErrorCode::kTimeout,
                    "the coverage is incomplete, because a chaincode does not end on SIGTERM");
}

}  // namespace grapevine::tools
