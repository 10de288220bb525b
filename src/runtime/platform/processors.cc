#include "runtime/platform/processors.h"

#include <sched.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <thread>

namespace grapevine::runtime {
namespace {

// A group without a quota has "max" in version 2, and -1 in version 1.
std::optional<unsigned> ReadGroupQuota(const std::string& folder) {
  std::int64_t quota = 0;
  std::int64_t period = 0;
  if (!(std::ifstream(folder + "/cpu.max") >> quota >> period)) {
    std::ifstream(folder + "/cpu.cfs_quota_us") >> quota;
    std::ifstream(folder + "/cpu.cfs_period_us") >> period;
  }
  if (quota <= 0 || period <= 0) return std::nullopt;
  return static_cast<unsigned>((quota + period - 1) / period);
}

}  // namespace

std::optional<unsigned> ReadProcessorQuota(const std::string& memberships, const std::string& mounts) {
  std::optional<unsigned> least;
  std::ifstream file(memberships);
  for (std::string id, controllers, group;
       std::getline(file, id, ':') && std::getline(file, controllers, ':') && std::getline(file, group);) {
    if (!controllers.empty() && !("," + controllers + ",").contains(",cpu,")) continue;
    const std::string top = controllers.empty() ? mounts : mounts + "/cpu";
    // A container may have its own group mounted at the top, so that the folders of the path do not exist.
    while (true) {
      if (const auto quota = ReadGroupQuota(top + group)) least = std::min(*quota, least.value_or(*quota));
      const std::size_t slash = group.rfind('/');
      if (slash == std::string::npos) break;
      group.resize(slash);
    }
  }
  return least;
}

unsigned UsableProcessors() {
  cpu_set_t mask;
  const unsigned allowed = sched_getaffinity(0, sizeof(mask), &mask) == 0 ? static_cast<unsigned>(CPU_COUNT(&mask))
                                                                          : std::thread::hardware_concurrency();
  return std::max(1U, std::min(allowed, ReadProcessorQuota("/proc/self/cgroup", "/sys/fs/cgroup").value_or(allowed)));
}

}  // namespace grapevine::runtime
