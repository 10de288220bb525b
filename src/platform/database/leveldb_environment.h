// How one LevelDB database uses files and its background thread
// (docs/internals/design.md#why-are-compactions-postponed).
#pragma once

#include <leveldb/env.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

namespace grapevine::runtime {

// Differs from LevelDB's default environment in that tables are read with pread instead of being mapped and are written
// through a buffer, a log is synced before the next one is used, new names are synced, goleveldb can read the manifest,
// and compactions that only reads have asked for are postponed. Any thread. It must outlive its database, which must be
// closed within an Unhindered.
class LevelDbEnvironment final : public leveldb::EnvWrapper {
 public:
  // Reads get one compaction for each such time that they have taken, which bounds what they cost beyond themselves.
  static constexpr std::chrono::seconds kReadTimePerCompaction{5};

  // Marks a read of the database by this thread.
  class Reading {
   public:
    explicit Reading(LevelDbEnvironment& environment);
    ~Reading();
    Reading(const Reading&) = delete;
    Reading& operator=(const Reading&) = delete;

   private:
    LevelDbEnvironment& environment_;
    const LevelDbEnvironment* const outer_;
    const std::chrono::steady_clock::time_point begin_ = std::chrono::steady_clock::now();
  };

  // Nothing is postponed while such an object lives. It must surround every call other than a write that waits for the
  // background thread.
  class Unhindered {
   public:
    explicit Unhindered(LevelDbEnvironment& environment);
    ~Unhindered();
    Unhindered(const Unhindered&) = delete;
    Unhindered& operator=(const Unhindered&) = delete;

   private:
    LevelDbEnvironment& environment_;
  };

  // `on_new_buffer` runs inside a call of the database when it begins a new write buffer. `on_locked` runs when
  // the database has taken its lock and has read nothing yet; its error fails the opening.
  explicit LevelDbEnvironment(std::function<void()> on_new_buffer, std::function<leveldb::Status()> on_locked = {});

  // Waits until the background thread has finished with the files of a database that has been closed.
  void WaitUntilIdle();
  // Returns true only if no job of this database runs or is queued. It never waits.
  bool IsIdle();

  // LevelDB would take an error of these calls for a missing file, or for the end of a log, and then remove files.
  bool FileExists(const std::string& name) override;
  leveldb::Status GetChildren(const std::string& folder, std::vector<std::string>* names) override;
  leveldb::Status NewSequentialFile(const std::string& name, leveldb::SequentialFile** file) override;

  leveldb::Status NewRandomAccessFile(const std::string& name, leveldb::RandomAccessFile** file) override;
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status RemoveFile(const std::string& name) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status LockFile(const std::string& name, leveldb::FileLock** lock) override;
  leveldb::Status UnlockFile(leveldb::FileLock* lock) override;
  void Schedule(void (*function)(void*), void* argument) override;
  void SleepForMicroseconds(int microseconds) override;

 private:
  // LevelDB has one job at a time for each database, which decides what to do when it runs.
  struct Job {
    void (*function)(void*) = nullptr;
    void* argument = nullptr;
  };

  // The caller holds mutex_.
  void StartPostponedJob();
  void RunJob();

  const std::function<void()> on_new_buffer_;
  const std::function<leveldb::Status()> on_locked_;
  std::atomic<bool> log_is_unsynced_ = false;
  leveldb::Status read_error_;  // Only the opening of the database sets it, and then fails.
  std::mutex mutex_;            // guards all below; it is locked after LevelDB's own
  std::condition_variable idle_;
  Job job_;
  bool is_postponed_ = false;
  int started_jobs_ = 0;
  int unhindered_ = 0;
  std::chrono::steady_clock::duration read_time_{};  // since the last job was started
};

}  // namespace grapevine::runtime
