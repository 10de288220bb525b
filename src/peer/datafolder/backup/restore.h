// Turns a backup into a data folder. Internal to the library. The functions block on the disk.
#pragma once

#include <optional>
#include <string>

#include "base/files.h"
#include "datafolder/backup/contents.h"
#include "datafolder/data_folder_check.h"

namespace grapevine::datafolder {

// Each restore writes this file of the folder "grapevine" anew. It begins with the backup's BackupIdOf.
inline constexpr const char* kRestoredNote = "restored";

std::string BackupIdOf(const BackupContents& contents);

// Returns an obstacle if a backup was copied over the files of a peer. It only reads.
base::Result<std::optional<DataFolderState::Obstacle>> FindMixedBackup(base::FileSystem& files,
                                                                       const std::string& data_folder);
// Fails with kInvalid if there is that obstacle.
base::Result<void> RefuseMixedBackup(base::FileSystem& files, const std::string& data_folder);

// Leaves any folder but a backup alone, and can be repeated after a crash. The caller holds the folder's lock.
base::Result<void> RestoreBackup(base::FileSystem& files, const std::string& data_folder);

}  // namespace grapevine::datafolder
