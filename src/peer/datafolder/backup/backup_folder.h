// The folder of a backup, and how it gets from one backup to the next (docs/reference/data-folder.md#a-backup).
// Internal to the library. All calls block on the disk; one thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/files.h"
#include "datafolder/backup/contents.h"

namespace grapevine::datafolder {

inline constexpr const char* kBackupList = "grapevine/backup";

// Returns nothing if the file is missing, and fails with kCorrupt if it does not decode.
base::Result<std::optional<BackupContents>> ReadBackupList(base::FileSystem& files, const std::string& path);

// Between Begin and Commit, new files are written to their DraftPath, and listed files may only grow. This needs
// neither links nor an exchange of folders, which many volumes for backups lack.
class BackupFolder {
 public:
  // Locks an existing backup against peers and other backups, and settles it. Fails with kInvalid if the folder holds
  // anything else, and with kUnavailable if it is in use. `files` must outlive the result.
  static base::Result<BackupFolder> Open(base::FileSystem& files, const std::string& root);
  // Also accepts a folder that is missing or empty, and gives it the layout that `is_shared` names.
  static base::Result<BackupFolder> OpenOrMake(base::FileSystem& files, const std::string& root, bool is_shared);
  // Settles an interrupted backup, and leaves any other folder alone. The caller holds its lock.
  static base::Result<void> SettleLocked(base::FileSystem& files, const std::string& data_folder);
  // Returns whether the folder is the top of a backup.
  static bool IsRoot(base::FileSystem& files, const std::string& folder);
  // Returns whether opening will write to the folder.
  static bool IsInterrupted(const std::string& root);

  // The name of the peer is empty until the first backup is finished.
  const BackupContents& contents() const { return contents_; }
  std::string Path(const std::string& path) const;
  std::string DraftPath(const std::string& path) const;

  // Fails with kDenied if the volume lets in users that the folder `original` keeps out.
  base::Result<void> KeepOthersOut(const std::string& original);
  base::Result<void> Begin();
  // Makes `next` the backup, in one durable step. Its files must be durable. Call Settle afterwards.
  base::Result<void> Commit(const BackupContents& next);
  // Moves a committed draft into place, or undoes everything since Begin. It can be repeated after a crash.
  base::Result<void> Settle();

 private:
  BackupFolder(base::FileSystem& files, std::string data) : files_(files), data_(std::move(data)) {}
  base::Result<void> Lock(const std::string& root);
  base::Result<void> CheckNothingElse(const std::string& root) const;
  base::Result<void> MoveDraft(const BackupContents& next);
  base::Result<void> CutGrownFiles();

  base::FileSystem& files_;
  std::string data_;  // This is the root, or its subfolder in the shared layout.
  BackupContents contents_;
  std::unique_ptr<base::FolderLock> lock_;
};

}  // namespace grapevine::datafolder
