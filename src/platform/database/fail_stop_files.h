// The file system that RocksDB writes to. Internal to the library.
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <string>

namespace grapevine::runtime {

// RocksDB, as distributions build it, aborts the process if it uses a file again after a failed write, and some of its
// own code does. So it never hears of such a failure. Instead nothing on the disk changes from then on, as after a
// crash: writes are dropped, and no file is created, renamed or deleted. The owner asks has_failed() after each call of
// the database, closes the database if so, and calls Resume(). Any thread.
class FailStopFiles final : public rocksdb::FileSystemWrapper {
 public:
  FailStopFiles();

  bool has_failed() const { return has_failed_; }
  // The first failure since Resume; OK if there was none.
  rocksdb::Status failure() const;
  // Stops all changes, unless `status` is OK.
  void Check(const rocksdb::Status& status);
  // No database may be open.
  void Resume();

  const char* Name() const override { return "FailStopFiles"; }
  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus ReopenWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                       std::unique_ptr<rocksdb::FSWritableFile>* file,
                                       rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;

 private:
  class File;
  rocksdb::IOStatus Guard(const rocksdb::IOStatus& opened, const std::string& path,
                          std::unique_ptr<rocksdb::FSWritableFile>& file);

  std::atomic<bool> has_failed_ = false;
  mutable std::mutex mutex_;
  rocksdb::Status failure_;  // guarded by mutex_
};

}  // namespace grapevine::runtime
