#include "datafolder/takeover/preparation_lock.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>

namespace grapevine::datafolder {

namespace {

std::string PreparationLockOf(const std::string& data_folder) { return data_folder + "/grapevine/preparation"; }

int OpenFolderToLock(const std::string& folder) { return open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); }

// A claim is a lock of fcntl, because only those can be tested without being taken.
struct flock WholeFolder(short type) {
  struct flock range{};
  range.l_type = type;
  range.l_whence = SEEK_SET;
  return range;
}

}  // namespace

std::optional<base::Handle> ClaimDataFolder(const std::string& data_folder, const base::Logger& log) {
  const int claim = OpenFolderToLock(data_folder);
  if (claim < 0) return std::nullopt;
  struct flock range = WholeFolder(F_RDLCK);
  fcntl(claim, F_OFD_SETLK, &range);  // If it fails, the data folder's own lock still keeps the two apart.
  if (const int preparation = OpenFolderToLock(PreparationLockOf(data_folder)); preparation >= 0) {
    if (flock(preparation, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
      log.Info("waiting for `grapevine node prepare` to give way");
      while (flock(preparation, LOCK_SH) != 0 && errno == EINTR) continue;
    }
    close(preparation);
  }
  return base::Handle([claim] { close(claim); });
}

bool IsDataFolderClaimed(const std::string& data_folder) {
  const int claim = OpenFolderToLock(data_folder);
  if (claim < 0) return false;
  struct flock range = WholeFolder(F_WRLCK);
  const bool is_claimed = fcntl(claim, F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK;
  close(claim);
  return is_claimed;
}

base::Result<std::unique_ptr<base::FolderLock>> LockForPreparation(base::FileSystem& files,
                                                                   const std::string& data_folder) {
  GRAPEVINE_TRY(files.MakeFolder(PreparationLockOf(data_folder)));
  auto lock = files.LockFolder(PreparationLockOf(data_folder));
  if (lock || lock.error().code != base::ErrorCode::kUnavailable) return lock;
  return base::Fail(base::ErrorCode::kUnavailable, "another `grapevine node prepare` runs in '{}'", data_folder);
}

}  // namespace grapevine::datafolder
