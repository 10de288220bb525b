// Files and an index that never wait for the disk. What is written survives the end of the process, but a power failure
// may leave it damaged. Both pass all other calls on to an object that must outlive them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/files.h"

namespace grapevine::runtime {

class UnsyncedFileSystem final : public base::FileSystem {
 public:
  explicit UnsyncedFileSystem(base::FileSystem& files) : files_(files) {}

  base::Result<std::unique_ptr<base::File>> OpenForAppend(const std::string& path) override;
  base::Result<std::unique_ptr<base::File>> OpenForRead(const std::string& path) override {
    return files_.OpenForRead(path);
  }
  base::Result<void> Rename(const std::string& from, const std::string& to) override { return files_.Rename(from, to); }
  base::Result<void> Remove(const std::string& path) override { return files_.Remove(path); }
  base::Result<std::vector<std::string>> List(const std::string& folder) override { return files_.List(folder); }
  base::Result<void> MakeFolder(const std::string& folder) override { return files_.MakeFolder(folder); }
  base::Result<void> SyncFolder(const std::string& /*folder*/) override { return {}; }
  base::Result<std::unique_ptr<base::FolderLock>> LockFolder(const std::string& folder) override {
    return files_.LockFolder(folder);
  }

 private:
  base::FileSystem& files_;
};

class UnsyncedIndex final : public base::KeyValueIndex {
 public:
  explicit UnsyncedIndex(base::KeyValueIndex& index) : index_(index) {}

  base::Result<std::optional<std::string>> Get(base::ByteView key) const override { return index_.Get(key); }
  base::Result<void> Scan(base::ByteView prefix,
                          const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const override {
    return index_.Scan(prefix, visit);
  }
  base::Result<void> Write(const base::IndexBatch& batch, bool /*sync*/) override { return index_.Write(batch, false); }

 private:
  base::KeyValueIndex& index_;
};

}  // namespace grapevine::runtime
