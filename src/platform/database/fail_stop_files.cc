#include "database/fail_stop_files.h"

#include <cstdint>
#include <utility>

#include "database/race_detection.h"

namespace grapevine::runtime {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

namespace {

// The status is not "no space": RocksDB would begin a recovery of its own.
IOStatus ChangesHaveStopped() { return IOStatus::IOError("an earlier write has failed"); }

}  // namespace

class FailStopFiles::File final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  File(FailStopFiles& files, std::string path, std::unique_ptr<rocksdb::FSWritableFile> file)
      : FSWritableFileOwnerWrapper(std::move(file)), files_(files), path_(std::move(path)) {}
  // Nothing on the disk refers to an incomplete table, which would keep the last of the space.
  ~File() override {
    const OwnCode own;
    if (is_incomplete_ && path_.ends_with(".sst")) (void)LibraryCall(files_.target())->DeleteFile(path_, {}, nullptr);
  }

  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, IODebugContext* debug) override {
    return Change([&] { return LibraryCall(target())->Append(data, options, debug); });
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  const rocksdb::DataVerificationInfo& /*checksum*/, IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus Truncate(std::uint64_t size, const IOOptions& options, IODebugContext* debug) override {
    return Change([&] { return LibraryCall(target())->Truncate(size, options, debug); });
  }
  IOStatus Flush(const IOOptions& options, IODebugContext* debug) override {
    return Change([&] { return LibraryCall(target())->Flush(options, debug); });
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    return Change([&] { return LibraryCall(target())->Sync(options, debug); });
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return Change([&] { return LibraryCall(target())->Fsync(options, debug); });
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    const OwnCode own;
    const IOStatus closed = LibraryCall(target())->Close(options, debug);
    files_.Check(closed);
    return IOStatus::OK();
  }

 private:
  template <typename Call>
  IOStatus Change(const Call& call) {
    const OwnCode own;
    if (!files_.has_failed()) files_.Check(call());
    if (files_.has_failed()) is_incomplete_ = true;
    return IOStatus::OK();
  }

  FailStopFiles& files_;
  const std::string path_;
  std::atomic<bool> is_incomplete_ = false;
};

FailStopFiles::FailStopFiles() : FileSystemWrapper(InLibrary(rocksdb::FileSystem::Default)) {}

rocksdb::Status FailStopFiles::failure() const {
  const std::scoped_lock lock(mutex_);
  return failure_;
}

void FailStopFiles::Check(const rocksdb::Status& status) {
  if (status.ok()) return;
  const std::scoped_lock lock(mutex_);
  if (failure_.ok()) failure_ = status;
  has_failed_ = true;
}

void FailStopFiles::Resume() {
  const std::scoped_lock lock(mutex_);
  failure_ = rocksdb::Status::OK();
  has_failed_ = false;
}

IOStatus FailStopFiles::Guard(const IOStatus& opened, const std::string& path,
                              std::unique_ptr<rocksdb::FSWritableFile>& file) {
  Check(opened);
  if (!opened.ok()) return ChangesHaveStopped();
  file = std::make_unique<File>(*this, path, std::move(file));
  return opened;
}

IOStatus FailStopFiles::NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSWritableFile>* file, IODebugContext* debug) {
  const OwnCode own;
  if (has_failed_) return ChangesHaveStopped();
  const IOStatus opened = LibraryCall(target())->NewWritableFile(path, options, file, debug);
  return Guard(opened, path, *file);
}

IOStatus FailStopFiles::ReopenWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                           std::unique_ptr<rocksdb::FSWritableFile>* file, IODebugContext* debug) {
  const OwnCode own;
  if (has_failed_) return ChangesHaveStopped();
  const IOStatus opened = LibraryCall(target())->ReopenWritableFile(path, options, file, debug);
  return Guard(opened, path, *file);
}

IOStatus FailStopFiles::RenameFile(const std::string& from, const std::string& to, const IOOptions& options,
                                   IODebugContext* debug) {
  const OwnCode own;
  return has_failed_ ? ChangesHaveStopped() : LibraryCall(target())->RenameFile(from, to, options, debug);
}

IOStatus FailStopFiles::DeleteFile(const std::string& path, const IOOptions& options, IODebugContext* debug) {
  const OwnCode own;
  return has_failed_ ? ChangesHaveStopped() : LibraryCall(target())->DeleteFile(path, options, debug);
}

}  // namespace grapevine::runtime
