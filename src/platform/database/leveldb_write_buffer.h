// One bound on the write buffers of all LevelDB databases of the process.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <mutex>
#include <string_view>

namespace grapevine::runtime {

// Accounts for the write buffer of one database. A single busy database may use all of
// StorageMemory::write_buffer_bytes, and many of them share it. Any thread.
class LevelDbWriteBuffer {
 public:
  // A buffer is old after this many calls of AgeAndFlush. A busy database fills its buffer sooner.
  static constexpr int kOldAge = 5;

  // `flush` makes the database begin a new buffer and write the old one in the background, or returns false. It is
  // called on any thread until this object is destroyed.
  explicit LevelDbWriteBuffer(std::function<bool()> flush);
  ~LevelDbWriteBuffer();
  LevelDbWriteBuffer(const LevelDbWriteBuffer&) = delete;
  LevelDbWriteBuffer& operator=(const LevelDbWriteBuffer&) = delete;

  void Add(std::size_t bytes);
  // Returns the flag that says whether the buffer may have a large value of this key. Several keys share one flag.
  std::atomic<bool>& LargeValueFlag(std::string_view key) {
    return large_values_[std::hash<std::string_view>()(key) % large_values_.size()];
  }
  // Notes that the database has begun a new buffer.
  void Clear();

  // Flushes the largest buffer if all together exceed the bound. It first waits for the previous flush, which slows
  // down writers that are faster than the disk. The caller must hold no lock of a database.
  static void EnforceBound();
  // Makes all buffers older, and flushes the largest old one, unless it is too small for a table or another flush is in
  // progress. The caller must hold no lock of a database.
  static void AgeAndFlush();
  // Notes that a buffer has reached the disk, which may happen in the middle of a long compaction.
  static void NoteFlushed();
  // Adds to the time that writers have waited for the background thread.
  static void NoteWait(std::chrono::nanoseconds time);

 private:
  // The caller holds the lock on the set of all buffers, which is released while flush_ runs.
  void Flush(std::unique_lock<std::mutex>& lock);

  const std::function<bool()> flush_;
  std::atomic<std::ptrdiff_t> bytes_ = 0;
  std::atomic<int> age_ = 0;
  std::array<std::atomic<bool>, 1024> large_values_{};
};

}  // namespace grapevine::runtime
