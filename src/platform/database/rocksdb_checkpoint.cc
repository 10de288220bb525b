#include "database/rocksdb_checkpoint.h"

#include <rocksdb/file_system.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "database/empty_ranges.h"
#include "database/log_format.h"
#include "database/rocksdb_calls.h"
#include "database/rocksdb_recovery.h"
#include "database/synced_sequence.h"
#include "os/posix_files.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// An attempt fails if a flush or a compaction ends within the milliseconds that it takes.
constexpr int kMaxCheckpointAttempts = 1000;
constexpr int kMaxOpenCopiedTables = 256;

// Returns an empty text if the file is missing.
std::string StampOfFile(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return {};
  return fmt::format("{}-{}-{}.{}", status.st_ino, status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec);
}

Result<std::string> ReadAllOf(base::FileSystem& files, const std::string& path) {
  const auto file = files.OpenForRead(path);
  return file ? (*file)->ReadAt(0, SIZE_MAX) : std::unexpected(file.error());
}

// Returns its name and its stamp, which are empty if there is none.
Result<std::pair<std::string, std::string>> FindCurrentManifest(base::FileSystem& files, const std::string& folder) {
  const auto current = ReadAllOf(files, folder + "/CURRENT");
  if (!current && current.error().code == ErrorCode::kNotFound) return {};
  if (!current) return std::unexpected(current.error());
  const std::string name(base::Trim(*current));
  return std::pair(name, StampOfFile(folder + "/" + name));
}

// A log is complete before the next one appears, so sizes that are taken after the listing leave no gap.
Result<RocksDbCheckpoint> OpenCheckpointFiles(base::FileSystem& files, const std::string& folder,
                                              const std::string& manifest) {
  RocksDbCheckpoint checkpoint{.files = {}, .synced = SyncedSequence(folder).Load()};
  const auto names = files.List(folder);
  if (!names && names.error().code == ErrorCode::kNotFound) return checkpoint;
  if (!names) return std::unexpected(names.error());
  for (const std::string& name : *names) {
    const bool is_table = name.ends_with(".sst");
    if (!is_table && !name.ends_with(".log") && name != manifest && name != "CURRENT" && name != "IDENTITY") continue;
    auto file = files.OpenForRead(folder + "/" + name);
    if (!file && file.error().code == ErrorCode::kNotFound) continue;
    GRAPEVINE_ASSIGN(const auto& size, file ? (*file)->Size() : std::unexpected(file.error()));
    checkpoint.files[name] = {std::move(*file), size, is_table ? StampOfFile(folder + "/" + name) : ""};
  }
  // These subfolders mark a repair that is due or unfinished.
  const bool is_whole = std::ranges::none_of(*names, [](const std::string& name) {
    return name == kRepairDbFolder || name == kRecoveringFolder || name == kReplacedFolder;
  });
  // RocksDB writes IDENTITY first, and LevelDB has none.
  if (is_whole && checkpoint.files.size() == checkpoint.files.count("IDENTITY")) return RocksDbCheckpoint();
  if (is_whole && checkpoint.files.contains(manifest) && checkpoint.files.contains("IDENTITY")) return checkpoint;
  return Fail(ErrorCode::kUnavailable,
              "the peer must first repair or convert '{}': wait for that, or start the peer again", folder);
}

// Shows RocksDB the files of a copy as one folder.
class ScatteredFiles final : public rocksdb::FileSystemWrapper {
 public:
  explicit ScatteredFiles(std::map<std::string, std::string> paths)
      : FileSystemWrapper(InLibrary(rocksdb::FileSystem::Default)), paths_(std::move(paths)) {}

  const char* Name() const override { return "ScatteredFiles"; }
  rocksdb::IOStatus GetChildren(const std::string& /*folder*/, const rocksdb::IOOptions& /*options*/,
                                std::vector<std::string>* names, rocksdb::IODebugContext* /*debug*/) override {
    names->clear();
    for (const auto& [name, path] : paths_) names->push_back(name);
    return rocksdb::IOStatus::OK();
  }
  rocksdb::IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* file,
                                      rocksdb::IODebugContext* debug) override {
    return target()->NewSequentialFile(Find(path), options, file, debug);
  }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override {
    return target()->NewRandomAccessFile(Find(path), options, file, debug);
  }
  rocksdb::IOStatus GetFileSize(const std::string& path, const rocksdb::IOOptions& options, std::uint64_t* size,
                                rocksdb::IODebugContext* debug) override {
    return target()->GetFileSize(Find(path), options, size, debug);
  }
  rocksdb::IOStatus FileExists(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override {
    return target()->FileExists(Find(path), options, debug);
  }

 private:
  std::string Find(const std::string& path) const {
    const auto found = paths_.find(std::filesystem::path(path).filename());
    return found == paths_.end() ? path : found->second;
  }

  const std::map<std::string, std::string> paths_;
};

std::unexpected<base::Error> UnreadableCopy(const rocksdb::Status& status) {
  return Fail(status.IsCorruption() || status.IsNotSupported() ? ErrorCode::kCorrupt : ErrorCode::kIo, "{}",
              status.ToString());
}

// It is empty until it is opened.
class ReadOnlyRocksDb final : public base::KeyValueIndex {
 public:
  using Visit = std::function<bool(base::ByteView key, base::ByteView value)>;

  ~ReadOnlyRocksDb() override { DeleteInLibrary(std::move(database_)); }

  // Returns the names of the tables.
  Result<std::set<std::string>> Open(const std::map<std::string, std::string>& paths, std::uint64_t synced) {
    environment_ = MakeRocksDbEnvironment(std::make_shared<ScatteredFiles>(paths));
    const LibraryCode library;
    rocksdb::BlockBasedTableOptions table;
    table.cache_index_and_filter_blocks = true;
    rocksdb::Options options;
    options.env = environment_.get();
    options.max_open_files = kMaxOpenCopiedTables;
    options.max_file_opening_threads = 1;
    options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
#if ROCKSDB_MAJOR >= 10
    std::unique_ptr<rocksdb::DB> opened;
#else
    rocksdb::DB* opened = nullptr;
#endif
    const std::string folder = std::filesystem::path(paths.begin()->second).parent_path();
    const rocksdb::Status status = rocksdb::DB::OpenForReadOnly(options, folder, &opened);
    database_ = std::unique_ptr<rocksdb::DB>(std::exchange(opened, nullptr));
    if (!status.ok()) return UnreadableCopy(status);
    if (database_->GetLatestSequenceNumber() < synced) return Fail(ErrorCode::kCorrupt, "the log lacks synced writes");
    std::vector<rocksdb::LiveFileMetaData> tables;
    database_->GetLiveFilesMetaData(&tables);
    std::set<std::string> names;
    for (const rocksdb::LiveFileMetaData& live : tables) {
      const std::string& name = *names.insert(live.relative_filename).first;
      if (!paths.contains(name)) return Fail(ErrorCode::kCorrupt, "the table {} is missing", name);
    }
    return names;
  }

  Result<std::optional<std::string>> Get(base::ByteView key) const override {
    if (database_ == nullptr) return std::nullopt;
    std::string value;
    const rocksdb::Status status = LibraryCall(database_)->Get({}, key, &value);
    if (status.IsNotFound()) return std::nullopt;
    if (!status.ok()) return UnreadableCopy(status);
    return std::optional(std::move(value));
  }
  Result<void> Scan(base::ByteView prefix, const Visit& visit) const override {
    return ScanFrom(prefix, prefix, visit);
  }
  Result<void> ScanFrom(base::ByteView prefix, base::ByteView start, const Visit& visit) const override {
    if (database_ == nullptr) return {};
    // An upper bound keeps the iterator from going through removed entries behind the last key.
    const std::string behind = EmptyRanges::EndOf(prefix).value_or("");
    const rocksdb::Slice end(behind);
    rocksdb::ReadOptions options;
    if (!behind.empty()) options.iterate_upper_bound = &end;
    RocksDbIterator at(*database_, options);
    for (at.Seek(std::max(prefix, start)); at.Valid() && at.key().starts_with(prefix); at.Next()) {
      if (!visit(at.key().ToStringView(), at.value().ToStringView())) break;
    }
    return at.status().ok() ? Result<void>() : UnreadableCopy(at.status());
  }
  Result<void> Write(const base::IndexBatch& /*batch*/, bool /*sync*/) override {
    return Fail(ErrorCode::kInternal, "the copy of an index is read-only");
  }

 private:
  std::unique_ptr<rocksdb::Env> environment_;
  std::unique_ptr<rocksdb::DB> database_;
};

}  // namespace

// RocksDB deletes a file only after a change of the manifest has made it obsolete. So if the manifest is the same
// afterwards, all files that it needs have been opened.
Result<RocksDbCheckpoint> TakeRocksDbCheckpoint(base::FileSystem& files, const std::string& folder) {
  for (int attempt = 0; attempt < kMaxCheckpointAttempts; ++attempt) {
    GRAPEVINE_ASSIGN(const auto& before, FindCurrentManifest(files, folder));
    auto checkpoint = OpenCheckpointFiles(files, folder, before.first);
    GRAPEVINE_ASSIGN(const auto& after, FindCurrentManifest(files, folder));
    if (after == before) return checkpoint;
  }
  return Fail(ErrorCode::kUnavailable, "the files of '{}' change faster than they can be opened: try again", folder);
}

Result<RocksDbCopy> OpenRocksDbCopy(const std::map<std::string, std::string>& paths, std::uint64_t synced) {
  PosixFileSystem files;
  // RocksDB would take a bad record for the end of its file.
  for (const auto& [name, path] : paths) {
    const bool is_manifest = name.starts_with("MANIFEST");
    if (!is_manifest && !name.ends_with(".log")) continue;
    GRAPEVINE_ASSIGN(const auto& content, ReadAllOf(files, path));
    if (const ParsedLog log = ParseLog(content); log.has_gap || (is_manifest && log.has_bad_end)) {
      return Fail(ErrorCode::kCorrupt, "{} has a bad record at offset {}", name, log.intact_bytes);
    }
  }
  auto index = std::make_unique<ReadOnlyRocksDb>();
  GRAPEVINE_ASSIGN(auto&& tables, paths.empty() ? std::set<std::string>() : index->Open(paths, synced));
  return RocksDbCopy{std::move(index), std::move(tables)};
}

Result<void> CheckRocksDbTable(const std::string& path) {
  const LibraryCode library;
  const rocksdb::Options options;
  rocksdb::SstFileReader table(options);
  rocksdb::Status status = table.Open(path);
  if (status.ok()) status = table.VerifyChecksum();
  return status.ok() ? Result<void>() : UnreadableCopy(status);
}

}  // namespace grapevine::runtime
