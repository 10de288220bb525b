// Notes how far a RocksDB database is synced, because its log does not show whether a bad end was ever durable.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>

namespace grapevine::runtime {

// The note is written after a sync, and is never synced itself. So it may be behind the database, but it is ahead only
// if the database has lost a durable write. Errors are ignored. Any thread may use it; calls block on the disk.
class SyncedSequence {
 public:
  explicit SyncedSequence(const std::string& folder) : path_(folder + "/SYNCED") {}
  ~SyncedSequence();
  SyncedSequence(const SyncedSequence&) = delete;
  SyncedSequence& operator=(const SyncedSequence&) = delete;

  // Returns the noted sequence number, or 0 if the note is missing or damaged. The next Advance may lower it.
  std::uint64_t Load();
  // Notes that the changes up to this sequence number are durable. Concurrent writers may call it in any order.
  void Advance(std::uint64_t sequence);

 private:
  const std::string path_;
  std::mutex mutex_;  // It guards the members below.
  int descriptor_ = -1;
  std::uint64_t written_ = 0;
};

}  // namespace grapevine::runtime
