// Backs up a data folder, whether its peer runs or not (docs/internals/design.md#how-is-a-running-peer-backed-up).
// Internal to the library. The functions block on the disk, and only read the peer's folder. Errors name the remedy.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/files.h"
#include "datafolder/backup/contents.h"

namespace grapevine::datafolder {

// Is called often, with the file at hand and the number of bytes that have been copied or verified in all.
using BackupProgress = std::function<void(const std::string& path, std::uint64_t bytes)>;

struct BackupOrder {
  std::string peer;  // A folder takes the backups of one peer only.
  std::string data_folder;
  std::string shared_folder{};  // It is empty unless `data_folder` is part of a shared folder.
  std::string target;
  bool accepts_loss = false;  // The backup may lose what the peer no longer has.
  BackupProgress progress = [](const std::string&, std::uint64_t) {};
};

struct BackupReport {
  BackupContents contents;
  std::uint64_t copied_bytes = 0;
  std::vector<std::string> warnings{};
  std::vector<std::string> unchecked{};  // A verification says here what it could not check.
};

// Fails with kInvalid if the source is no sound data folder, or if the target lies within it or within a backup.
base::Result<void> CheckBackupOrder(const BackupOrder& order);
// Makes or updates the backup. After an error or a crash, the target holds the previous backup or the new one.
base::Result<BackupReport> MakeBackup(base::FileSystem& files, const BackupOrder& order);
// Compares each file with its recorded hash, and verifies the chains. Damage is kCorrupt.
base::Result<BackupReport> VerifyBackup(base::FileSystem& files, const std::string& folder,
                                        const BackupProgress& progress);

}  // namespace grapevine::datafolder
