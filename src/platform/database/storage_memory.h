// The memory that all databases of the process share, and how it is divided (docs/operate/sizing.md#memory).
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace grapevine::runtime {

// Set it before the first database is opened: the caches keep the size with which they were made. Any thread.
class StorageMemory {
 public:
  static constexpr std::size_t kDefaultBytes = std::size_t{64} << 20;

  static void Set(std::size_t bytes) { total = bytes; }
  // Larger values than any machine has are cut, so that they do not overflow.
  static void SetMegabytes(std::uint64_t megabytes) { Set(std::min<std::uint64_t>(megabytes, SIZE_MAX >> 22) << 20); }
  static std::size_t total_bytes() { return total; }

  // Returns the size of the one cache of table blocks for all LevelDB databases.
  static std::size_t cache_bytes() { return total / 4; }
  // Returns the bound on the write buffers of all LevelDB databases. As much again may be on its way to the disk.
  static std::size_t write_buffer_bytes() { return total / 4; }
  // Returns the share of the RocksDB database of private data, for its cache and its write buffers together.
  static std::size_t private_data_bytes() { return total / 4; }

  // Returns how much the receive windows of far streams may grow together. It is not part of total_bytes.
  static std::size_t window_bytes() { return total / 8 * 3; }

 private:
  static inline std::atomic<std::size_t> total = kDefaultBytes;
};

}  // namespace grapevine::runtime
