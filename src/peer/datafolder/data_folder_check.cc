#include "datafolder/data_folder_check.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "datafolder/backup/restore.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/take_over_check.h"
#include "os/folder_draft.h"
#include "os/folder_owner.h"
#include "os/posix_files.h"

namespace grapevine::datafolder {
namespace {

namespace fs = std::filesystem;
using Obstacle = DataFolderState::Obstacle;

// The first folder on the way to `folder` that exists.
fs::path FindExisting(const fs::path& folder) {
  fs::path existing = folder;
  std::error_code error;
  while (!fs::exists(existing, error) && existing.has_relative_path()) existing = existing.parent_path();
  return existing.empty() ? "." : existing;
}

// The remedy names the data folder only, never one above it, which may be /var/lib.
std::string RemedyFor(const fs::path& folder) {
  const std::string user = runtime::NameOfUser(geteuid());
  if (FindExisting(folder) != folder) {
    return fmt::format("make the folder for the peer's user (`sudo install -d -o {} {}`), or choose another one", user,
                       folder.string());
  }
  return fmt::format("give the folder to the peer's user (`sudo chown -R {} {}`), or choose another one", user,
                     folder.string());
}

// Nothing if it is not there, or if everything can be done with it.
std::optional<Obstacle> CheckEntry(const fs::path& path, const fs::path& folder) {
  struct stat state{};
  if (stat(path.c_str(), &state) != 0 && errno == ENOENT) return std::nullopt;
  const bool is_folder = S_ISDIR(state.st_mode);
  if (access(path.c_str(), is_folder ? R_OK | W_OK | X_OK : R_OK | W_OK) == 0) return std::nullopt;
  const int reason = errno;
  return Obstacle{.rule = fmt::format("'{}' cannot be written: {}", path.string(), std::strerror(reason)),
                  .remedy = RemedyFor(folder)};
}

// The folder from which others are kept out; only its owner can do that.
std::optional<Obstacle> CheckOwner(const fs::path& path) {
  struct stat state{};
  if (stat(path.c_str(), &state) != 0 || geteuid() == 0 || state.st_uid == geteuid()) return std::nullopt;
  return Obstacle{
      .rule = fmt::format("'{}' belongs to user {}, not to the one of this process", path.string(), state.st_uid),
      .remedy = RemedyFor(path.parent_path())};
}

std::optional<Obstacle> FindObstacle(const fs::path& folder) {
  const fs::path existing = FindExisting(folder);
  std::error_code error;
  if (!fs::is_directory(existing, error)) {
    return Obstacle{.rule = fmt::format("'{}' is not a folder", existing.string()), .remedy = "set it to a folder"};
  }
  if (auto obstacle = CheckEntry(existing, folder)) return obstacle;
  runtime::PosixFileSystem files;
  if (auto obstacle = FindMixedBackup(files, folder).value_or(std::nullopt)) return obstacle;
  if (auto obstacle = CheckOwner(folder / "grapevine")) return obstacle;
  if (auto obstacle = FindFabricLedgers(files, folder)) return obstacle;
  for (const char* part :
       {"grapevine", "grapevine/incarnation", "grapevine/private_data", "ledgersData", "ledgersData/stateLeveldb",
        "ledgersData/chains", "ledgersData/chains/chains", "ledgersData/chains/index"}) {
    if (auto obstacle = CheckEntry(folder / part, folder)) return obstacle;
  }
  for (fs::directory_iterator entry(folder / "ledgersData/chains/index", error), end; !error && entry != end;
       entry.increment(error)) {
    if (auto obstacle = CheckEntry(entry->path(), folder)) return obstacle;
  }
  return std::nullopt;
}

bool IsLocked(const fs::path& folder) {
  const int descriptor = open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return false;
  const bool is_locked = flock(descriptor, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  close(descriptor);
  return is_locked;
}

}  // namespace

// A Fabric peer lists its channels in `ledgerProvider`. Neither program can go on with the other's ledgers.
std::optional<Obstacle> FindFabricLedgers(base::FileSystem& files, const std::string& folder) {
  std::error_code error;
  if (!fs::exists(folder + "/ledgersData/ledgerProvider", error)) return std::nullopt;
  if (!fs::exists(folder + "/grapevine", error)) {
    return Obstacle{.rule = "it holds the ledgers of a Fabric peer (ledgersData/ledgerProvider)",
                    .remedy = "set grapevine.sharedDataFolder to true to go on with them, or name another folder"};
  }
  if (IsFabricPeerRunning(folder)) {
    return Obstacle{.rule = "a Fabric peer runs in this folder, which is Grapevine's own", .remedy = "stop it"};
  }
  const auto scratch =
      runtime::FolderDraft::Make(files, fmt::format("{}/grapevine/check{}{}", folder, getpid(), runtime::kDraftEnd));
  const auto has_channels =
      scratch ? FabricFolder::HasChannels(files, folder, (*scratch)->path()) : std::unexpected(scratch.error());
  if (has_channels && !*has_channels) return std::nullopt;
  return Obstacle{.rule = has_channels
                              ? "a Fabric peer has joined channels in this folder, which is Grapevine's own"
                              : "a Fabric peer has run in this folder, which is Grapevine's own, and its list of "
                                "channels cannot be read: " +
                                    has_channels.error().message,
                  .remedy =
                      "move ledgersData/ledgerProvider out of it, and remove unwanted channels with `grapevine "
                      "node unjoin`"};
}

DataFolderState CheckDataFolder(const std::string& folder) {
  return {.obstacle = FindObstacle(folder), .is_in_use = IsLocked(fs::path(folder) / "grapevine")};
}

}  // namespace grapevine::datafolder
