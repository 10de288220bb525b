#include "datafolder/backup/restore.h"

#include <chrono>
#include <filesystem>
#include <system_error>
#include <vector>

#include "committer/commit_hash_log.h"
#include "committer/new_ledger_note.h"
#include "datafolder/backup/backup_draft.h"
#include "datafolder/data_folder.h"
#include "datafolder/takeover/shared_folder.h"
#include "ledger/block_files.h"
#include "ledger/chain_start.h"
#include "ledger/sealed_files.h"
#include "os/copy_file.h"

namespace grapevine::datafolder {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

struct RestoreState {
  bool has_list = false;
  bool is_pending = false;               // No peer has run since the backup came here.
  std::optional<BackupContents> list{};  // A damaged list does not prevent a restore.
};

// Returns the path of something that a peer writes and that no backup has, or an empty text. Unlisted tables and logs
// do not count, because a mirror of a backup may keep those of earlier ones.
std::string FindTraceOfPeer(base::FileSystem& files, const std::string& data) {
  const std::string store = data + "/grapevine/private_data/";
  for (const std::string& name : files.List(store).value_or(std::vector<std::string>())) {
    if (name.starts_with("OPTIONS-")) return store + name;
  }
  const std::string states = data + "/ledgersData/stateLeveldb/";
  for (const std::string& name : files.List(states).value_or(std::vector<std::string>())) {
    if (IsChannelName(name)) return states + name;
  }
  return runtime::IsTaken(OwnPartOf(data) + "/grapevine") ? OwnPartOf(data) : "";
}

Result<RestoreState> ReadRestoreState(base::FileSystem& files, const std::string& data) {
  if (std::error_code error; !fs::is_regular_file(data + "/" + kBackupList, error) && error != std::errc::io_error) {
    return RestoreState();
  }
  const auto list = ReadBackupList(files, data + "/" + kBackupList);
  if (!list && list.error().code != ErrorCode::kCorrupt) return std::unexpected(list.error());
  RestoreState state{.has_list = true, .is_pending = true, .list = list.value_or(std::nullopt)};
  if (!state.list || FindTraceOfPeer(files, data).empty()) return state;
  // Version 0.4 runs on a backup without removing its list, but each start changes these files.
  state.is_pending = false;
  for (const char* const path : {"grapevine/private_data/CURRENT", "grapevine/incarnation"}) {
    if (!state.list->files.contains(path)) continue;
    GRAPEVINE_ASSIGN(state.is_pending, IsAsListed(files, data + "/" + path, state.list->files.at(path)));
    break;
  }
  return state;
}

// Other generations of a backup may be hard links to its files, so a peer needs its own copy of those that it changes.
Result<void> UnlinkFromGenerations(base::FileSystem& files, const std::string& folder, const std::string& path) {
  if (std::error_code error; fs::hard_link_count(path, error) == 1 || error) return {};
  GRAPEVINE_TRY(runtime::CopyFile(files, path, path));
  return files.SyncFolder(folder);
}

Result<void> RestoreLedgers(base::FileSystem& files, const std::string& data, bool is_pending) {
  GRAPEVINE_ASSIGN(const auto& channels, files.List(ChainsFolder(data)));
  for (const std::string& channel : channels) {
    const std::string folder = ChainsFolder(data) + "/" + channel;
    const auto numbers = ledger::ListPresentBlockFiles(files, folder);
    if (!IsChannelName(channel) || !numbers) continue;  // Opening the channel reports a folder that cannot be read.
    // Applications have seen later blocks, so they get no answer from this ledger before the chain's end.
    auto done = is_pending ? ledger::WriteFileOnce(files, folder, committer::kNewLedgerNote, committer::kRestoredLedger)
                           : Result<void>();
    if (!done) return done;
    if (numbers->empty()) continue;
    GRAPEVINE_TRY(UnlinkFromGenerations(files, folder, ledger::BlockFilePath(folder, numbers->back())));
    GRAPEVINE_TRY(UnlinkFromGenerations(files, folder, folder + "/" + committer::kCommitHashesFile));
  }
  return {};
}

// A peer that has ended the sharing finds its packages through this link.
Result<void> LinkSharedPackages(base::FileSystem& files, const std::string& data) {
  const std::string link = data + "/lifecycle";
  std::error_code error;
  if (fs::exists(fs::symlink_status(link, error))) return {};
  if (fs::symlink_status(data + "/../lifecycle", error).type() == fs::file_type::not_found) return {};
  fs::create_directory_symlink("../lifecycle", link, error);
  if (!error) return files.SyncFolder(data);
  // A volume without links serves a peer that still shares its folder.
  const bool has_no_links = error == std::errc::operation_not_permitted || error == std::errc::not_supported ||
                            error == std::errc::function_not_supported;
  if (has_no_links) return {};
  return Fail(ErrorCode::kIo, "cannot link '{}' to the packages in '../lifecycle': {}", link, error.message());
}

}  // namespace

std::string BackupIdOf(const BackupContents& contents) {
  return crypto::Sha256(EncodeBackupContents(contents)).ToHex();
}

Result<std::optional<DataFolderState::Obstacle>> FindMixedBackup(base::FileSystem& files,
                                                                 const std::string& data_folder) {
  GRAPEVINE_ASSIGN(const auto& state, ReadRestoreState(files, data_folder));
  const std::string trace = state.is_pending ? FindTraceOfPeer(files, data_folder) : "";
  if (trace.empty()) return std::nullopt;
  return DataFolderState::Obstacle{
      .rule = fmt::format("a backup was copied over a peer's files, such as '{}'", trace),
      .remedy = fmt::format("move the contents of peer.fileSystemPath away, and copy the backup again. If only this "
                            "peer had newer private data, remove '{}/{}' instead; the next start then recovers what "
                            "was not overwritten",
                            data_folder, kBackupList)};
}

Result<void> RefuseMixedBackup(base::FileSystem& files, const std::string& data_folder) {
  GRAPEVINE_ASSIGN(const auto& mixed, FindMixedBackup(files, data_folder));
  return mixed ? Fail(ErrorCode::kInvalid, "{}: {}", mixed->rule, mixed->remedy) : Result<void>();
}

Result<void> RestoreBackup(base::FileSystem& files, const std::string& data_folder) {
  GRAPEVINE_TRY(BackupFolder::SettleLocked(files, data_folder));
  GRAPEVINE_ASSIGN(const auto& state, ReadRestoreState(files, data_folder));
  if (!state.has_list) return {};
  const std::string note = fmt::format("{} {}\n", BackupIdOf(state.list.value_or(BackupContents())),
                                       std::chrono::system_clock::now().time_since_epoch().count());
  auto done = RestoreLedgers(files, data_folder, state.is_pending);
  if (done && (!state.list || state.list->is_shared)) done = LinkSharedPackages(files, data_folder);
  if (done) done = ledger::WriteFileOnce(files, data_folder + "/grapevine", kRestoredNote, note);
  if (done) done = ledger::RemoveFileIfPresent(files, data_folder + "/" + kBackupList);
  return done ? files.SyncFolder(data_folder + "/grapevine") : done;
}

}  // namespace grapevine::datafolder
