// What the databases of the process hold in memory, and how long their writers have waited.
#pragma once

#include <chrono>
#include <cstddef>

namespace grapevine::runtime {

// A value for all databases of one kind together. Any thread may read it, and never waits for a disk.
struct StorageUsage {
  static StorageUsage OfLevelDb();
  static StorageUsage OfRocksDb();

  std::size_t cache_bytes = 0;
  std::size_t write_buffer_bytes = 0;
  std::chrono::nanoseconds write_wait{};  // Writers have waited so long for flushes and compactions.
};

}  // namespace grapevine::runtime
