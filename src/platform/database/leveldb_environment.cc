#include "database/leveldb_environment.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "base/read_attempt.h"
#include "database/goleveldb_files.h"
#include "database/leveldb_write_buffer.h"
#include "os/posix_files.h"
#include "os/thread_name.h"
#include "os/throwaway_data.h"

namespace grapevine::runtime {
namespace {

// The environment of the database that this thread is reading.
thread_local const LevelDbEnvironment* environment_being_read = nullptr;
// The files that the job on this thread has asked to remove; null outside a job.
thread_local std::vector<std::string>* files_to_remove = nullptr;

// A missing table is damage, unless it is a link to a table that a running Fabric peer has removed.
leveldb::Status TableError(const std::string& name) {
  const int reason = errno;
  std::error_code error;
  if (reason == ENOENT &&
      std::filesystem::symlink_status(name, error).type() == std::filesystem::file_type::not_found) {
    return leveldb::Status::Corruption(name, "the table is missing");
  }
  return leveldb::Status::IOError(name, std::generic_category().message(reason));
}

leveldb::Status GiveUpOnTable() { return leveldb::Status::IOError(base::ReadAttempt::GiveUp().error().message); }

// Notes a failed read in `error`.
class WatchedSequentialFile final : public leveldb::SequentialFile {
 public:
  WatchedSequentialFile(leveldb::SequentialFile* file, leveldb::Status& error) : file_(file), error_(error) {}

  leveldb::Status Read(std::size_t size, leveldb::Slice* result, char* scratch) override {
    leveldb::Status status = file_->Read(size, result, scratch);
    if (!status.ok()) error_ = status;
    return status;
  }
  leveldb::Status Skip(std::uint64_t size) override { return file_->Skip(size); }

 private:
  std::unique_ptr<leveldb::SequentialFile> file_;
  leveldb::Status& error_;
};

// LevelDB syncs its folder only before a manifest, which covers neither a new log nor the file CURRENT.
leveldb::Status SyncNameOf(const std::string& path) {
  const auto synced = PosixFileSystem().SyncFolder(std::filesystem::path(path).parent_path());
  return synced ? leveldb::Status::OK() : leveldb::Status::IOError(synced.error().message);
}

// Reads a table without mapping it: the pages of a mapped file count as the process's memory, and nothing bounds them.
class TableReader final : public leveldb::RandomAccessFile {
 public:
  // Takes over the descriptor. The tables of the process keep a fifth of its descriptors at most, and the others are
  // opened for each read.
  TableReader(std::string name, int descriptor) : name_(std::move(name)), descriptor_(descriptor) {
    constexpr rlim_t kShareOfDescriptors = 5;
    rlimit limit{};
    ::getrlimit(RLIMIT_NOFILE, &limit);
    if (++kept_descriptors > limit.rlim_cur / kShareOfDescriptors) Close();
  }
  ~TableReader() override { Close(); }
  TableReader(const TableReader&) = delete;
  TableReader& operator=(const TableReader&) = delete;

  static int Open(const std::string& name) { return ::open(name.c_str(), O_RDONLY | O_CLOEXEC); }

  leveldb::Status Read(std::uint64_t offset, std::size_t size, leveldb::Slice* result, char* scratch) const override {
    *result = {};
    if (base::ReadAttempt::is_running()) {
      if (!ReadFromMemory(offset, {scratch, size})) return GiveUpOnTable();
      *result = {scratch, size};
      return leveldb::Status::OK();
    }
    const int descriptor = descriptor_ >= 0 ? descriptor_ : Open(name_);
    if (descriptor < 0) return TableError(name_);
    leveldb::Status status;
    std::size_t done = 0;
    while (done < size) {
      const ssize_t count = ::pread(descriptor, scratch + done, size - done, static_cast<off_t>(offset + done));
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) status = TableError(name_);
      if (count <= 0) break;
      done += static_cast<std::size_t>(count);
    }
    if (descriptor != descriptor_) ::close(descriptor);
    *result = {scratch, done};
    return status;
  }

 private:
  // Returns false unless the kernel has all bytes in memory, and the file system can tell that without waiting.
  bool ReadFromMemory(std::uint64_t offset, const iovec& into) const {
    if (base::ReadAttempt::has_given_up() || into.iov_len > base::ReadAttempt::kMaxBytes) return false;
    return std::cmp_equal(::preadv2(descriptor_, &into, 1, static_cast<off_t>(offset), RWF_NOWAIT), into.iov_len);
  }

  void Close() {
    if (descriptor_ < 0) return;
    ::close(std::exchange(descriptor_, -1));
    --kept_descriptors;
  }

  static inline std::atomic<rlim_t> kept_descriptors = 0;
  const std::string name_;
  int descriptor_;
};

// LevelDB flushes a table after each block of 4 KiB, which is a system call each. Nothing reads a table before it is
// synced and closed, so its file may as well fill its buffer first.
class TableFile final : public leveldb::WritableFile {
 public:
  TableFile(leveldb::WritableFile* file, std::string name) : file_(file), name_(std::move(name)) {}

  leveldb::Status Append(const leveldb::Slice& data) override { return file_->Append(data); }
  leveldb::Status Flush() override { return leveldb::Status::OK(); }
  // LevelDB writes a table's name into the manifest before it syncs the folder, and that record may reach the disk
  // first.
  leveldb::Status Sync() override {
    const leveldb::Status synced = file_->Sync();
    return synced.ok() ? SyncNameOf(name_) : synced;
  }
  leveldb::Status Close() override { return file_->Close(); }

 private:
  std::unique_ptr<leveldb::WritableFile> file_;
  std::string name_;
};

// LevelDB closes the log of a full write buffer without a sync. A crash could then lose a batch and keep a later one.
class LogFile final : public leveldb::WritableFile {
 public:
  // LevelDB only destroys a log, so a sync that fails then is noted in `is_unsynced`, and fails the later writes.
  LogFile(leveldb::WritableFile* file, std::string name, std::atomic<bool>& is_unsynced)
      : file_(file), unsynced_name_(std::move(name)), earlier_is_unsynced_(is_unsynced) {}
  ~LogFile() override {
    if (!SyncRest().ok()) earlier_is_unsynced_ = true;
  }
  LogFile(const LogFile&) = delete;
  LogFile& operator=(const LogFile&) = delete;

  leveldb::Status Append(const leveldb::Slice& data) override {
    if (earlier_is_unsynced_) return leveldb::Status::IOError("the previous log or the folder could not be synced");
    unsynced_bytes_ += data.size();
    return file_->Append(data);
  }
  // Readers wait while a log is destroyed, but not during a flush. So little is left to sync at the end.
  leveldb::Status Flush() override {
    constexpr std::size_t kMaxUnsyncedBytes = std::size_t{4} << 20;
    const leveldb::Status flushed = file_->Flush();
    return flushed.ok() && unsynced_bytes_ > kMaxUnsyncedBytes ? SyncRest() : flushed;
  }
  leveldb::Status Sync() override {
    unsynced_bytes_ = 0;
    if (!unsynced_name_.empty()) {
      if (auto named = SyncNameOf(unsynced_name_); !named.ok()) return named;
      unsynced_name_.clear();
    }
    return file_->Sync();
  }
  leveldb::Status Close() override {
    const leveldb::Status synced = SyncRest();
    return synced.ok() ? file_->Close() : synced;
  }

 private:
  leveldb::Status SyncRest() {
    const bool is_needed = std::exchange(unsynced_bytes_, 0) > 0 && !ThrowawayData::is_declared();
    return is_needed ? Sync() : leveldb::Status::OK();
  }

  std::unique_ptr<leveldb::WritableFile> file_;
  std::string unsynced_name_;
  std::atomic<bool>& earlier_is_unsynced_;
  std::size_t unsynced_bytes_ = 0;
};

}  // namespace

LevelDbEnvironment::Reading::Reading(LevelDbEnvironment& environment)
    : environment_(environment), outer_(std::exchange(environment_being_read, &environment)) {}

LevelDbEnvironment::Reading::~Reading() {
  environment_being_read = outer_;
  const auto time = std::chrono::steady_clock::now() - begin_;
  const std::scoped_lock lock(environment_.mutex_);
  environment_.read_time_ += time;
  if (environment_.read_time_ >= kReadTimePerCompaction) environment_.StartPostponedJob();
}

LevelDbEnvironment::Unhindered::Unhindered(LevelDbEnvironment& environment) : environment_(environment) {
  const std::scoped_lock lock(environment_.mutex_);
  ++environment_.unhindered_;
  environment_.StartPostponedJob();
}

LevelDbEnvironment::Unhindered::~Unhindered() {
  const std::scoped_lock lock(environment_.mutex_);
  --environment_.unhindered_;
}

LevelDbEnvironment::LevelDbEnvironment(std::function<void()> on_new_buffer, std::function<leveldb::Status()> on_locked)
    : EnvWrapper(leveldb::Env::Default()), on_new_buffer_(std::move(on_new_buffer)), on_locked_(std::move(on_locked)) {}

void LevelDbEnvironment::WaitUntilIdle() {
  std::unique_lock lock(mutex_);
  idle_.wait(lock, [this] { return started_jobs_ == 0; });
}

bool LevelDbEnvironment::IsIdle() {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  return lock && started_jobs_ == 0;
}

bool LevelDbEnvironment::FileExists(const std::string& name) {
  return ::access(name.c_str(), F_OK) == 0 || errno != ENOENT;
}

leveldb::Status LevelDbEnvironment::GetChildren(const std::string& folder, std::vector<std::string>* names) {
  const auto listed = PosixFileSystem().List(folder);
  *names = listed.value_or(std::vector<std::string>());
  return listed ? leveldb::Status::OK() : leveldb::Status::IOError(listed.error().message);
}

leveldb::Status LevelDbEnvironment::NewSequentialFile(const std::string& name, leveldb::SequentialFile** file) {
  leveldb::Status status = target()->NewSequentialFile(name, file);
  if (status.ok()) {
    *file = new WatchedSequentialFile(*file, read_error_);
  } else {
    read_error_ = status;
  }
  return status;
}

leveldb::Status LevelDbEnvironment::NewRandomAccessFile(const std::string& name, leveldb::RandomAccessFile** file) {
  *file = nullptr;
  if (base::ReadAttempt::is_running()) return GiveUpOnTable();
  const int descriptor = TableReader::Open(name);
  if (descriptor < 0) return TableError(name);
  *file = new TableReader(name, descriptor);
  return leveldb::Status::OK();
}

leveldb::Status LevelDbEnvironment::NewWritableFile(const std::string& name, leveldb::WritableFile** file) {
  // An opening needs a new manifest before it removes the logs.
  *file = nullptr;
  if (!read_error_.ok()) return read_error_;
  // The copy of a Fabric peer's database links to that peer's tables, whose next number it may choose, too.
  std::error_code error;
  if (name.ends_with(".ldb") && std::filesystem::is_symlink(name, error) && !std::filesystem::remove(name, error)) {
    return leveldb::Status::IOError(name, error.message());
  }
  leveldb::Status status = target()->NewWritableFile(name, file);
  if (!status.ok()) return status;
  if (std::filesystem::path(name).filename().string().starts_with("MANIFEST-")) {
    *file = WrapManifest(std::unique_ptr<leveldb::WritableFile>(*file), name).release();
  }
  if (name.ends_with(".ldb")) *file = new TableFile(*file, name);
  if (name.ends_with(".log")) {
    *file = new LogFile(*file, name, log_is_unsynced_);
    // Each write buffer has a log. The job will find the full buffer, and write it instead of the postponed compaction.
    on_new_buffer_();
    if (environment_being_read == this) environment_being_read = nullptr;
    const std::scoped_lock lock(mutex_);
    StartPostponedJob();
  }
  return status;
}

// LevelDB lets reads in while a job removes files. One of them would ask for a compaction, and the job would schedule
// it as its own successor, which cannot be told from a necessary one. So the files are removed after the job.
leveldb::Status LevelDbEnvironment::RemoveFile(const std::string& name) {
  if (name.ends_with(".log")) LevelDbWriteBuffer::NoteFlushed();
  if (files_to_remove != nullptr) {
    const std::scoped_lock lock(mutex_);
    if (unhindered_ == 0) {
      files_to_remove->push_back(name);
      return leveldb::Status::OK();
    }
  }
  return target()->RemoveFile(name);
}

// After an error LevelDB would remove the manifest that CURRENT now names. So a failed sync fails the next write.
leveldb::Status LevelDbEnvironment::RenameFile(const std::string& from, const std::string& to) {
  leveldb::Status renamed = target()->RenameFile(from, to);
  if (renamed.ok() && to.ends_with("/CURRENT") && !SyncNameOf(to).ok()) log_is_unsynced_ = true;
  return renamed;
}

// Another database may be made in the folder once it is unlocked, so no removal may be left over.
leveldb::Status LevelDbEnvironment::UnlockFile(leveldb::FileLock* lock) {
  WaitUntilIdle();
  return target()->UnlockFile(lock);
}

// Opening a database writes what its logs hold into a table, and syncs that.
leveldb::Status LevelDbEnvironment::LockFile(const std::string& name, leveldb::FileLock** lock) {
  log_is_unsynced_ = false;
  read_error_ = {};
  if (auto locked = target()->LockFile(name, lock); !locked.ok()) return locked;
  leveldb::Status ready = on_locked_ ? on_locked_() : leveldb::Status::OK();
  if (ready.ok()) ready = RemoveUnfinishedCurrent(std::filesystem::path(name).parent_path());
  if (!ready.ok()) target()->UnlockFile(std::exchange(*lock, nullptr));
  return ready;
}

// Necessary work is scheduled by a write or by the previous job, never by a read.
void LevelDbEnvironment::Schedule(void (*function)(void*), void* argument) {
  const std::scoped_lock lock(mutex_);
  job_ = {function, argument};
  is_postponed_ = true;
  if (environment_being_read != this || unhindered_ > 0) StartPostponedJob();
}

// LevelDB delays each write like this while its first level has many tables.
void LevelDbEnvironment::SleepForMicroseconds(int microseconds) {
  LevelDbWriteBuffer::NoteWait(std::chrono::microseconds(microseconds));
  target()->SleepForMicroseconds(microseconds);
}

void LevelDbEnvironment::StartPostponedJob() {
  if (!std::exchange(is_postponed_, false)) return;
  read_time_ = {};
  ++started_jobs_;
  target()->Schedule([](void* self) { static_cast<LevelDbEnvironment*>(self)->RunJob(); }, this);
}

void LevelDbEnvironment::RunJob() {
  NameThisThread("leveldb");
  std::unique_lock lock(mutex_);
  const Job job = job_;
  lock.unlock();
  std::vector<std::string> obsolete;
  files_to_remove = &obsolete;
  job.function(job.argument);
  files_to_remove = nullptr;
  for (const std::string& name : obsolete) target()->RemoveFile(name);  // The next job tries again after a failure.
  lock.lock();
  --started_jobs_;
  idle_.notify_all();
}

}  // namespace grapevine::runtime
