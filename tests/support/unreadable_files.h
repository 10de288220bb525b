// A file system whose reads fail on demand, while no byte is damaged.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/files.h"

namespace grapevine::test {

// Borrows the real file system. One thread.
class UnreadableFiles final : public base::FileSystem {
 public:
  using Opened = base::Result<std::unique_ptr<base::File>>;

  explicit UnreadableFiles(base::FileSystem& real) : real_(real) {}

  Opened OpenForRead(const std::string& path) override {
    if (fails(path)) return Error(path);
    auto file = real_.OpenForRead(path);
    if (!file) return file;
    return std::make_unique<Reader>(*this, path, std::move(*file));
  }
  base::Result<std::vector<std::string>> List(const std::string& folder) override {
    return fails(folder) ? Error(folder) : real_.List(folder);
  }
  Opened OpenForAppend(const std::string& path) override { return real_.OpenForAppend(path); }
  base::Result<void> Rename(const std::string& from, const std::string& to) override { return real_.Rename(from, to); }
  base::Result<void> Remove(const std::string& path) override { return real_.Remove(path); }
  base::Result<void> MakeFolder(const std::string& folder) override { return real_.MakeFolder(folder); }
  base::Result<void> SyncFolder(const std::string& folder) override { return real_.SyncFolder(folder); }
  base::Result<std::unique_ptr<base::FolderLock>> LockFolder(const std::string& folder) override {
    return real_.LockFolder(folder);
  }

  // Each opening, read and listing asks this function.
  std::function<bool(const std::string& path)> fails = [](const std::string&) { return false; };

 private:
  class Reader final : public base::File {
   public:
    Reader(UnreadableFiles& files, std::string path, std::unique_ptr<base::File> file)
        : files_(files), path_(std::move(path)), file_(std::move(file)) {}

    base::Result<std::string> ReadAt(std::uint64_t offset, std::size_t size) const override {
      return files_.fails(path_) ? Error(path_) : file_->ReadAt(offset, size);
    }
    base::Result<std::uint64_t> Size() const override { return file_->Size(); }
    base::Result<void> Append(base::ByteView data) override { return file_->Append(data); }
    base::Result<void> Truncate(std::uint64_t size) override { return file_->Truncate(size); }
    base::Result<void> Sync() override { return file_->Sync(); }

   private:
    UnreadableFiles& files_;
    std::string path_;
    std::unique_ptr<base::File> file_;
  };

  static std::unexpected<base::Error> Error(const std::string& path) {
    return base::Fail(base::ErrorCode::kIo, "cannot read '{}': Input/output error", path);
  }

  base::FileSystem& real_;
};

}  // namespace grapevine::test
