#include "os/simulation_memory.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <system_error>

namespace grapevine::runtime {

void TuneForSimulation(char** argv) {
  constexpr char kVariable[] = "GLIBC_TUNABLES";
  if (std::getenv(kVariable) != nullptr) return;
  std::error_code error;
  const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", error);
  // top_pad: the memory of a thread gets huge pages only if it grows in such steps. With it glibc no longer raises
  // mmap_threshold by itself.
  constexpr char kTunables[] =
      "glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=1000:glibc.malloc.top_pad=67108864:"
      "glibc.malloc.mmap_threshold=33554432";
  if (error || setenv(kVariable, kTunables, 0) != 0) return;
  setenv("MALLOC_CONF", "thp:always", 0);  // A program with jemalloc needs only the huge pages.
  execv(program.c_str(), argv);            // comes back only if it fails
}

}  // namespace grapevine::runtime
