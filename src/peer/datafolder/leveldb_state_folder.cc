#include "datafolder/leveldb_state_folder.h"

#include <filesystem>
#include <system_error>

#include "database/leveldb_index.h"

namespace grapevine::datafolder {

using base::ErrorCode;
using base::Result;

namespace {

// What is being removed has this behind its name, which no channel has.
constexpr const char* kRemoved = "_removed";

}  // namespace

Result<std::unique_ptr<base::KeyValueIndex>> LevelDbStateFolder::Open() {
  GRAPEVINE_TRY(files_.MakeFolder(parent_));
  GRAPEVINE_TRY(RemoveRest());
  GRAPEVINE_ASSIGN(auto&& index, runtime::LevelDbIndex::Open(folder_, runtime::LevelDbIndex::Damage::kReport));
  index->ReportErrorsTo(report_);
  return std::move(index);
}

std::optional<committer::SnapshotSource> LevelDbStateFolder::FindSnapshot(base::FileSystem& files,
                                                                          const std::string& folder) {
  std::error_code error;
  if (!std::filesystem::exists(folder, error) && !error) return std::nullopt;
  return committer::SnapshotSource{.files = &files, .folder = folder};
}

Result<void> LevelDbStateFolder::Remove() {
  GRAPEVINE_TRY(RemoveRest());
  if (auto renamed = files_.Rename(folder_, folder_ + kRemoved); !renamed) {
    return renamed.error().code == ErrorCode::kNotFound ? Result<void>() : renamed;
  }
  GRAPEVINE_TRY(files_.SyncFolder(parent_));
  return RemoveRest();
}

Result<void> LevelDbStateFolder::RemoveRest() {
  std::error_code error;
  std::filesystem::remove_all(folder_ + kRemoved, error);
  if (!error) return {};
  return base::Fail(ErrorCode::kIo, "cannot remove the folder '{}{}': {}", folder_, kRemoved, error.message());
}

}  // namespace grapevine::datafolder
