#include "os/folder_draft.h"

#include <filesystem>
#include <system_error>

namespace grapevine::runtime {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

bool IsTaken(const std::string& path) {
  std::error_code error;
  const bool exists = fs::exists(fs::symlink_status(path, error));
  return exists && !(fs::is_directory(path, error) && fs::is_empty(path, error));
}

Result<std::unique_ptr<FolderDraft>> FolderDraft::Make(base::FileSystem& files, std::string path) {
  GRAPEVINE_TRY(files.MakeFolder(path));
  auto lock = files.LockFolder(path);
  if (!lock && lock.error().code == ErrorCode::kUnavailable) {
    return Fail(ErrorCode::kUnavailable, "another process is writing to '{}' at the moment", path);
  }
  if (!lock) return std::unexpected(lock.error());
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(path, error)) fs::remove_all(entry.path(), error);
  if (error) return Fail(ErrorCode::kIo, "cannot empty the folder '{}': {}", path, error.message());
  std::unique_ptr<FolderDraft> draft(new FolderDraft(files, std::move(path)));
  draft->lock_ = std::move(*lock);
  return draft;
}

FolderDraft::~FolderDraft() {
  std::error_code ignored;  // the next attempt removes it
  if (!path_.empty()) fs::remove_all(path_, ignored);
}

Result<void> FolderDraft::Finish(const std::string& target) {
  if (IsTaken(target)) return Fail(ErrorCode::kInvalid, "'{}' exists already", target);
  GRAPEVINE_TRY(files_.Rename(path_, target));
  path_.clear();
  lock_.reset();
  return files_.SyncFolder(fs::path(target).parent_path().string());
}

}  // namespace grapevine::runtime
