#include "runtime/storage/data_folder_check.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

namespace grapevine::runtime {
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

// Nothing if it is not there, or if everything can be done with it.
std::optional<Obstacle> CheckEntry(const fs::path& path) {
  struct stat state{};
  if (stat(path.c_str(), &state) != 0 && errno == ENOENT) return std::nullopt;
  const bool is_folder = S_ISDIR(state.st_mode);
  if (access(path.c_str(), is_folder ? R_OK | W_OK | X_OK : R_OK | W_OK) == 0) return std::nullopt;
  const int reason = errno;
  return Obstacle{
      .rule = fmt::format("'{}' cannot be written: {}", path.string(), std::strerror(reason)),
      .remedy = fmt::format("give the user of this process ({}) the folder with all that is in it, or choose "
                            "another one",
                            geteuid())};
}

// The folder from which others are kept out; only its owner can do that.
std::optional<Obstacle> CheckOwner(const fs::path& path) {
  struct stat state{};
  if (stat(path.c_str(), &state) != 0 || geteuid() == 0 || state.st_uid == geteuid()) return std::nullopt;
  return Obstacle{
      .rule = fmt::format("'{}' belongs to user {}, not to the one of this process", path.string(), state.st_uid),
      .remedy = fmt::format("chown it to {}, or choose another folder", geteuid())};
}

std::optional<Obstacle> FindObstacle(const fs::path& folder) {
  const fs::path existing = FindExisting(folder);
  std::error_code error;
  if (!fs::is_directory(existing, error)) {
    return Obstacle{.rule = fmt::format("'{}' is no folder", existing.string()), .remedy = "set it to a folder"};
  }
  if (auto obstacle = CheckEntry(existing)) return obstacle;
  if (fs::exists(folder / "ledgersData" / "ledgerProvider", error)) {
    return Obstacle{.rule = "it holds the ledgers of a Fabric peer (ledgersData/ledgerProvider)",
                    .remedy = "set it to another folder, and join the channels there"};
  }
  if (auto obstacle = CheckOwner(folder / "grapevine")) return obstacle;
  for (const char* part :
       {"grapevine", "grapevine/incarnation", "grapevine/private_data", "ledgersData", "ledgersData/stateLeveldb",
        "ledgersData/chains", "ledgersData/chains/chains", "ledgersData/chains/index"}) {
    if (auto obstacle = CheckEntry(folder / part)) return obstacle;
  }
  for (fs::directory_iterator entry(folder / "ledgersData/chains/index", error), end; !error && entry != end;
       entry.increment(error)) {
    if (auto obstacle = CheckEntry(entry->path())) return obstacle;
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

DataFolderState CheckDataFolder(const std::string& folder) {
  return {.obstacle = FindObstacle(folder), .is_in_use = IsLocked(fs::path(folder) / "grapevine")};
}

}  // namespace grapevine::runtime
