// A ledger that begins with a snapshot, while it is made (docs/protocol/ledger.md#snapshots).
#pragma once

#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "committer/snapshot_info.h"
#include "committer/snapshot_source.h"
#include "msp/channel_config.h"
#include "os/folder_draft.h"

namespace grapevine::datafolder {

struct SnapshotLedger {
  committer::SnapshotInfo info;
  msp::ChannelConfigPtr config;  // in force after its last block
  std::unique_ptr<runtime::FolderDraft>
      folder;  // the channel's blocks; null: the ledger exists, and began with this snapshot
};

// The peer for which the ledger is made.
struct SnapshotTaker {
  std::string organization;
  std::string chains;                 // folder of all ledgers
  std::vector<std::string> channels;  // the channels that the peer is in
  // The database whose rules the peer validates transactions by; nothing if it does not validate.
  std::optional<state::StateDatabase> database;
};

// Checks the snapshot in the folder `from` and copies it to the draft of the channel's ledger, where the world state
// can be built from it at any time. Errors name the file. Takes long; any thread. kCancelled if `stop` asks for it;
// nothing is left then, nor after other errors.
base::Result<SnapshotLedger> DraftSnapshotLedger(base::FileSystem& files, const std::string& from,
                                                 const SnapshotTaker& taker, const std::stop_token& stop);

// Where such a ledger has its snapshot.
std::string SnapshotFolderOf(const std::string& ledger_folder);

}  // namespace grapevine::datafolder
