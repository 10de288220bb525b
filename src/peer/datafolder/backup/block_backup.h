// Backs up the block files of a channel while the peer appends to them, seals them and repairs them. Internal to the
// library. The functions block on the disk, and fail with kCorrupt if a block that they need is damaged.
#pragma once

#include <cstdint>
#include <string>

#include "datafolder/backup/backup_draft.h"

namespace grapevine::datafolder {

// Returns the path of a channel's folder within a data folder.
inline std::string LedgerPathOf(const std::string& channel) { return "ledgersData/chains/chains/" + channel; }

// A place in the block files, after a block or before the first one.
struct ChainPlace {
  std::uint64_t height = 0;
  std::string hash{};  // The next block must follow this raw hash.
  std::uint64_t file = 0;
  std::uint64_t offset = 0;
};

// Returns the place of `height` in a channel's folder, or the nearest one that it has.
base::Result<ChainPlace> FindChainPlace(base::FileSystem& files, const std::string& folder,
                                        std::uint64_t height = UINT64_MAX);

// A backup calls AddBackupChannel, then copies the private store, which sets the channel's `gathered` in the draft, and
// then calls BackUpBlocks.

// Lists the channel in the draft. Calls BackupDraft::Lose if its ledger now begins later than the backup's.
base::Result<void> AddBackupChannel(BackupDraft& draft, const std::string& channel);

// Copies the blocks up to `end`, and the later ones that the draft's private store has processed. Blocks that the
// backup has are not copied again, so later damage in the peer's files does not reach them.
base::Result<void> BackUpBlocks(BackupDraft& draft, const std::string& channel, ChainPlace end);

}  // namespace grapevine::datafolder
