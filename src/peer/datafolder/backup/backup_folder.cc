#include "datafolder/backup/backup_folder.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include "datafolder/takeover/shared_folder.h"
#include "ledger/chain_start.h"
#include "ledger/sealed_files.h"
#include "os/remove_folder.h"

namespace grapevine::datafolder {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr const char* kBackupDraft = "grapevine/backup_draft";
// An empty file in the place of the block index marks an unsettled backup. So a release that cannot settle it does not
// start on it, and a folder on which a peer has run is never cut back.
constexpr const char* kUnsettledMark = "ledgersData/chains/index";

fs::file_type TypeOfEntry(const std::string& path) {
  std::error_code ignored;
  return fs::symlink_status(path, ignored).type();
}

bool IsUnsettled(const std::string& data) { return TypeOfEntry(data + "/" + kUnsettledMark) == fs::file_type::regular; }

bool HoldsBackup(const std::string& data) {
  return IsUnsettled(data) || TypeOfEntry(data + "/" + kBackupList) != fs::file_type::not_found;
}

// A backup keeps the layout with which it began.
std::string DataPartOfBackup(const std::string& root, bool is_shared = false) {
  if (TypeOfEntry(root + "/grapevine") == fs::file_type::directory) return root;
  return is_shared || TypeOfEntry(OwnPartOf(root)) == fs::file_type::directory ? OwnPartOf(root) : root;
}

Result<void> CheckNoPeerHasRun(const std::string& root, const std::string& data) {
  if (TypeOfEntry(data + "/" + kUnsettledMark) != fs::file_type::directory) return {};
  return Fail(ErrorCode::kInvalid, "'{}' is not a backup, because a peer has been started on it: name another folder",
              root);
}

}  // namespace

Result<std::optional<BackupContents>> ReadBackupList(base::FileSystem& files, const std::string& path) {
  const auto file = files.OpenForRead(path);
  if (!file && file.error().code == ErrorCode::kNotFound) return std::nullopt;
  GRAPEVINE_ASSIGN(const auto& text, file ? (*file)->ReadAt(0, SIZE_MAX) : std::unexpected(file.error()));
  if (auto contents = DecodeBackupContents(text)) return contents;
  return Fail(ErrorCode::kCorrupt, "'{}' is damaged, or was written by a later release: use another folder", path);
}

bool BackupFolder::IsRoot(base::FileSystem& files, const std::string& folder) {
  if (IsUnsettled(folder) || TypeOfEntry(folder + "/" + kBackupList) == fs::file_type::regular) return true;
  const auto list = ReadBackupList(files, OwnPartOf(folder) + "/" + kBackupList).value_or(std::nullopt);
  return list && list->is_shared;
}

bool BackupFolder::IsInterrupted(const std::string& root) { return IsUnsettled(DataPartOfBackup(root)); }

Result<BackupFolder> BackupFolder::Open(base::FileSystem& files, const std::string& root) {
  BackupFolder folder(files, DataPartOfBackup(root));
  auto done = CheckNoPeerHasRun(root, folder.data_);
  if (done && HoldsBackup(folder.data_)) done = folder.Lock(root);
  if (!done) return std::unexpected(done.error());
  if (folder.contents_.peer.empty()) return Fail(ErrorCode::kInvalid, "'{}' holds no finished backup", root);
  return folder;
}

Result<BackupFolder> BackupFolder::OpenOrMake(base::FileSystem& files, const std::string& root, bool is_shared) {
  BackupFolder folder(files, DataPartOfBackup(root, is_shared));
  folder.contents_.is_shared = folder.data_ != root;
  auto done = files.MakeFolder(root);
  if (done) done = CheckNoPeerHasRun(root, folder.data_);
  if (done && !HoldsBackup(folder.data_)) done = folder.CheckNothingElse(root);
  if (done) done = files.MakeFolder(folder.Path("grapevine"));
  if (done) done = folder.Lock(root);
  if (!done) return std::unexpected(done.error());
  return folder;
}

Result<void> BackupFolder::SettleLocked(base::FileSystem& files, const std::string& data_folder) {
  if (!IsUnsettled(data_folder)) return {};
  BackupFolder folder(files, data_folder);
  if (auto settled = folder.Settle(); !settled || !folder.contents_.peer.empty()) return settled;
  return Fail(ErrorCode::kInvalid, "'{}' is a file, which marks a backup that was never finished: use another one",
              folder.Path(kUnsettledMark));
}

// A peer takes the same lock.
Result<void> BackupFolder::Lock(const std::string& root) {
  auto lock = files_.LockFolder(Path("grapevine"));
  if (!lock && lock.error().code == ErrorCode::kUnavailable) {
    return Fail(ErrorCode::kUnavailable, "'{}' is in use by another backup or a peer: wait, or name another folder",
                root);
  }
  if (!lock) return std::unexpected(lock.error());
  lock_ = std::move(*lock);
  const auto settled = Settle();
  return settled ? CheckNothingElse(root) : settled;
}

std::string BackupFolder::Path(const std::string& path) const {
  const bool is_common = contents_.is_shared && path.starts_with("lifecycle");
  return (fs::path(data_) / (is_common ? "../" : "./") += path).lexically_normal();
}

std::string BackupFolder::DraftPath(const std::string& path) const { return Path(kBackupDraft) + "/" + path; }

Result<void> BackupFolder::CheckNothingElse(const std::string& root) const {
  const std::set<std::string> top_folders = {"grapevine", "grapevine-node", "ledgersData", "lifecycle"};
  std::set<std::string> known = {Path(kBackupList), Path(kUnsettledMark)};
  for (const auto& [path, file] : contents_.files) known.insert(Path(path));
  std::error_code error;
  for (fs::recursive_directory_iterator at(root, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    if (name == "lost+found" || name == ".snapshot") {  // These belong to the volume.
      at.disable_recursion_pending();
      continue;
    }
    const fs::file_type type = TypeOfEntry(at->path());
    if (type == fs::file_type::directory && (at.depth() > 0 || top_folders.contains(name))) continue;
    if (type == fs::file_type::regular && known.contains(at->path().lexically_normal())) continue;
    return Fail(ErrorCode::kInvalid, "'{}' is not part of a backup: move it away, or name another folder",
                at->path().string());
  }
  return error ? Fail(ErrorCode::kIo, "cannot list '{}': {}", root, error.message()) : Result<void>();
}

// The root may be a mount point of another owner, so the folders below it are closed.
Result<void> BackupFolder::KeepOthersOut(const std::string& original) {
  for (const char* const name : {"grapevine", "ledgersData", "lifecycle"}) {
    GRAPEVINE_TRY(files_.MakeFolder(Path(name)));
    std::error_code ignored;
    fs::permissions(Path(name), fs::perms::owner_all, ignored);
    const fs::perms more = fs::status(Path(name), ignored).permissions() & ~fs::status(original, ignored).permissions();
    if ((more & (fs::perms::group_all | fs::perms::others_all)) == fs::perms::none) continue;
    return Fail(ErrorCode::kDenied,
                "cannot keep other users out of '{}': give it to the peer's user, or mount its volume with mode 0700",
                Path(name));
  }
  return {};
}

Result<void> BackupFolder::Begin() {
  const std::string folder = fs::path(Path(kUnsettledMark)).parent_path();
  GRAPEVINE_TRY(files_.MakeFolder(folder));
  GRAPEVINE_TRY(files_.OpenForAppend(Path(kUnsettledMark)));
  return files_.SyncFolder(folder);
}

Result<void> BackupFolder::Commit(const BackupContents& next) {
  const fs::path list = DraftPath(kBackupList);
  const auto made = files_.MakeFolder(list.parent_path());
  return made ? ledger::WriteFileOnce(files_, list.parent_path(), list.filename(), EncodeBackupContents(next)) : made;
}

Result<void> BackupFolder::Settle() {
  GRAPEVINE_ASSIGN(auto&& present, ReadBackupList(files_, Path(kBackupList)));
  if (present) contents_ = std::move(*present);
  if (!IsUnsettled(data_)) return {};
  GRAPEVINE_ASSIGN(const auto& next, ReadBackupList(files_, DraftPath(kBackupList)));
  auto done = next ? MoveDraft(*next) : CutGrownFiles();
  if (done) done = files_.SyncFolder(Path("grapevine"));
  if (done) done = runtime::RemoveFolder(Path(kBackupDraft));
  if (done) done = files_.SyncFolder(Path("grapevine"));
  if (!done || contents_.peer.empty()) return done;  // No peer may start on what a failed first backup leaves.
  done = files_.Remove(Path(kUnsettledMark));
  return done ? files_.SyncFolder(fs::path(Path(kUnsettledMark)).parent_path()) : done;
}

Result<void> BackupFolder::MoveDraft(const BackupContents& next) {
  // A kill may have come before the commit was durable.
  GRAPEVINE_TRY(files_.SyncFolder(DraftPath("grapevine")));
  contents_.is_shared = next.is_shared;
  std::set<std::string> folders;
  for (const auto& [path, file] : next.files) {
    const std::string& folder = *folders.insert(fs::path(Path(path)).parent_path()).first;
    if (TypeOfEntry(DraftPath(path)) == fs::file_type::not_found) continue;
    auto done = files_.MakeFolder(folder);
    if (done) done = files_.Rename(DraftPath(path), Path(path));
    if (!done) return done;
  }
  for (const auto& [path, file] : contents_.files) {
    if (next.files.contains(path)) continue;
    GRAPEVINE_TRY(ledger::RemoveFileIfPresent(files_, Path(path)));
    // An empty folder would count as a channel. Removing any other one fails.
    for (fs::path folder = fs::path(path).parent_path(); folder.has_relative_path(); folder = folder.parent_path()) {
      static_cast<void>(files_.Remove(Path(folder)));
      folders.insert(Path(folder));
    }
  }
  for (const std::string& folder : folders) {
    if (auto synced = files_.SyncFolder(folder); !synced && synced.error().code != ErrorCode::kNotFound) return synced;
  }
  contents_ = next;
  return files_.Rename(DraftPath(kBackupList), Path(kBackupList));
}

Result<void> BackupFolder::CutGrownFiles() {
  for (const auto& [path, listed] : contents_.files) {
    std::error_code error;
    if (fs::file_size(Path(path), error) == listed.size || error == std::errc::no_such_file_or_directory) continue;
    const auto file = files_.OpenForAppend(Path(path));
    GRAPEVINE_ASSIGN(const auto& size, file ? (*file)->Size() : std::unexpected(file.error()));
    auto done = (*file)->Truncate(std::min(size, listed.size));
    if (done) done = (*file)->Sync();
    if (!done) return done;
  }
  return {};
}

}  // namespace grapevine::datafolder
