#include "os/processors.h"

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

std::optional<unsigned> ReadProcessorQuota(const ControlGroupFiles& files) {
  std::optional<unsigned> least;
  for (const std::string& folder : FindControlGroups("cpu", files)) {
    if (const auto quota = ReadGroupQuota(folder)) least = std::min(*quota, least.value_or(*quota));
  }
  return least;
}

unsigned UsableProcessors() {
  cpu_set_t mask;
  const unsigned allowed = sched_getaffinity(0, sizeof(mask), &mask) == 0 ? static_cast<unsigned>(CPU_COUNT(&mask))
                                                                          : std::thread::hardware_concurrency();
  return std::max(1U, std::min(allowed, ReadProcessorQuota().value_or(allowed)));
}

}  // namespace grapevine::runtime
