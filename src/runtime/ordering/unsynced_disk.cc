#include "runtime/ordering/unsynced_disk.h"

#include <utility>

namespace grapevine::runtime {

namespace {

class UnsyncedFile final : public base::File {
 public:
  explicit UnsyncedFile(std::unique_ptr<base::File> file) : file_(std::move(file)) {}

  base::Result<std::uint64_t> Size() const override { return file_->Size(); }
  base::Result<std::string> ReadAt(std::uint64_t offset, std::size_t length) const override {
    return file_->ReadAt(offset, length);
  }
  base::Result<void> Append(base::ByteView data) override { return file_->Append(data); }
  base::Result<void> Truncate(std::uint64_t size) override { return file_->Truncate(size); }
  base::Result<void> Sync() override { return {}; }

 private:
  std::unique_ptr<base::File> file_;
};

}  // namespace

base::Result<std::unique_ptr<base::File>> UnsyncedFileSystem::OpenForAppend(const std::string& path) {
  auto file = files_.OpenForAppend(path);
  if (!file) return file;
  return std::make_unique<UnsyncedFile>(std::move(*file));
}

}  // namespace grapevine::runtime
