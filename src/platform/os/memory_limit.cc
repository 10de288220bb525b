#include "os/memory_limit.h"

#include <algorithm>
#include <fstream>
#include <sstream>

namespace grapevine::runtime {

std::optional<std::uint64_t> ReadMemoryLimit(const ControlGroupFiles& files) {
  // A group without a limit has "max" in version 2, and a number near the largest one in version 1.
  constexpr std::uint64_t kUnlimited = std::uint64_t{1} << 60;
  std::optional<std::uint64_t> least;
  const auto read = [&](std::istream&& text) {
    std::uint64_t bytes = 0;
    if (text >> bytes && bytes > 0 && bytes < kUnlimited) least = std::min(bytes, least.value_or(bytes));
  };
  for (const std::string& folder : FindControlGroups("memory", files)) {
    // The kernel slows a group down beyond memory.high, and kills it beyond the other two.
    for (const char* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
      read(std::ifstream(folder + name));
    }
    // Version 1 also gives the limits of parents that the container cannot see.
    std::ifstream statistics(folder + "/memory.stat");
    for (std::string name, value; statistics >> name >> value;) {
      if (name == "hierarchical_memory_limit") read(std::istringstream(value));
    }
  }
  return least;
}

}  // namespace grapevine::runtime
