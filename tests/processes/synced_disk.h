// Records what the syncs of this process have made durable in a real folder, and writes what a power cut may leave of
// it. The program defines fsync and fdatasync, so the syncs of LevelDB and RocksDB count too.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <random>
#include <string>

namespace grapevine::test {

// Only one may exist at a time. Any thread may sync, but none may do so while it is made or destroyed.
class SyncedDisk {
 public:
  // `folder` must be empty. `before_sync` gets the path, and runs for one sync at a time. If it returns false, the sync
  // has no effect.
  SyncedDisk(const std::filesystem::path& folder, std::function<bool(const std::string& path)> before_sync);
  ~SyncedDisk();
  SyncedDisk(const SyncedDisk&) = delete;
  SyncedDisk& operator=(const SyncedDisk&) = delete;

  // Makes the folder `to` with the synced names and content. Unless `seed` is 0, a random half of the sectors that were
  // not synced is there too. Call it from `before_sync`, or while nothing syncs.
  void WriteImage(const std::filesystem::path& to, std::uint64_t seed) const;

  void Sync(int descriptor);

 private:
  struct Inode {
    int descriptor = -1;  // It keeps the number from being used again.
    bool is_folder = false;
    std::string content;
    std::map<std::string, ino_t> names;
  };

  // Returns 0 if there is no such file.
  ino_t Track(const std::filesystem::path& path);
  void WriteInode(const Inode& inode, const std::filesystem::path& to, std::mt19937_64* random) const;

  const std::function<bool(const std::string&)> before_sync_;
  std::mutex mutex_;
  std::map<ino_t, Inode> inodes_;
  const ino_t root_;
};

}  // namespace grapevine::test
