// Backs up the private store. Internal to the library. It blocks on the disk.
#pragma once

#include "datafolder/backup/backup_draft.h"

namespace grapevine::datafolder {

// Copies the store as it is now, and sets `gathered` for the draft's channels. Fails with kCorrupt if a new file is
// damaged. Calls BackupDraft::Lose if a set of the previous backup is gone, unless it was purged or has expired.
base::Result<void> BackUpPrivateStore(BackupDraft& draft);

// Opens a backup's store, and reports what it lacks and what a verification does not check.
base::Result<void> InspectPrivateBackup(const BackupFolder& folder, BackupReport& report);

}  // namespace grapevine::datafolder
