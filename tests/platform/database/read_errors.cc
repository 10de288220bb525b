#include "database/read_errors.h"

#include <dlfcn.h>
#include <sys/types.h>

#include <atomic>
#include <cerrno>
#include <filesystem>
#include <mutex>
#include <system_error>
#include <utility>

namespace grapevine::test {
namespace {

struct ReadErrorPlan {
  std::atomic<bool> is_active = false;
  std::mutex mutex;  // It guards the members below.
  std::string part;
  std::size_t spared = 0;
  std::size_t reads = 0;
} read_error_plan;

bool FailsToRead(int descriptor) {
  if (!read_error_plan.is_active.load(std::memory_order_relaxed)) return false;
  std::error_code ignored;
  const std::string path = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(descriptor), ignored);
  const std::scoped_lock lock(read_error_plan.mutex);
  return path.contains(read_error_plan.part) && ++read_error_plan.reads > read_error_plan.spared;
}

}  // namespace

ReadErrors::ReadErrors(std::string part, std::size_t spared) {
  const std::scoped_lock lock(read_error_plan.mutex);
  read_error_plan.part = std::move(part);
  read_error_plan.spared = spared;
  read_error_plan.reads = 0;
  read_error_plan.is_active = true;
}

ReadErrors::~ReadErrors() { read_error_plan.is_active = false; }

bool ReadErrors::has_failed() const {
  const std::scoped_lock lock(read_error_plan.mutex);
  return read_error_plan.reads > read_error_plan.spared;
}

// The label gives it the C library's name, which fortified headers define inline.
ssize_t ReadUnlessFailing(int descriptor, void* to, std::size_t size, off_t offset) __asm__("pread");

ssize_t ReadUnlessFailing(int descriptor, void* to, std::size_t size, off_t offset) {
  // The other name of the function still leads to the sanitizer or to the C library.
  static const auto kRead = reinterpret_cast<decltype(&ReadUnlessFailing)>(dlsym(RTLD_DEFAULT, "pread64"));
  if (!FailsToRead(descriptor)) return kRead(descriptor, to, size, offset);
  errno = EIO;
  return -1;
}

}  // namespace grapevine::test
