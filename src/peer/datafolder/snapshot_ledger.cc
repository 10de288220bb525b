#include "datafolder/snapshot_ledger.h"

#include <algorithm>
#include <utility>

#include "committer/snapshot_reader.h"
#include "datafolder/data_folder.h"
#include "ledger/chain_start.h"

namespace grapevine::datafolder {

using base::ErrorCode;
using base::Fail;
using base::Result;
using committer::SnapshotInfo;
using committer::SnapshotSource;

namespace {

// A ledger that was left goes on, if it is this one.
Result<SnapshotLedger> FindLedger(base::FileSystem& files, const std::string& folder, const SnapshotInfo& info) {
  const SnapshotSource own{.files = &files, .folder = SnapshotFolderOf(folder)};
  const auto beginning = committer::ReadSnapshotInfo(own);
  if (!beginning || *beginning != info) {
    return Fail(ErrorCode::kInvalid,
                "there is a ledger of channel '{}' in '{}', which does not begin with this snapshot: remove that "
                "folder to start over, or join as the first time to go on with it",
                info.channel, folder);
  }
  GRAPEVINE_ASSIGN(auto&& config, committer::ReadSnapshotConfig(own, info.channel));
  return SnapshotLedger{.info = info, .config = std::move(config), .folder = nullptr};
}

}  // namespace

std::string SnapshotFolderOf(const std::string& ledger_folder) { return ledger_folder + "/grapevine_snapshot"; }

Result<SnapshotLedger> DraftSnapshotLedger(base::FileSystem& files, const std::string& from, const SnapshotTaker& taker,
                                           const std::stop_token& stop) {
  const SnapshotSource snapshot{.files = &files, .folder = from};
  GRAPEVINE_ASSIGN(auto&& info, committer::ReadSnapshotInfo(snapshot));
  if (!IsChannelName(info.channel)) {
    return Fail(ErrorCode::kInvalid, "'{}' is a snapshot of '{}', which is not a name of a channel", from,
                info.channel);
  }
  if (std::ranges::count(taker.channels, info.channel) > 0) {
    return Fail(ErrorCode::kInvalid, "the peer is in channel '{}' already", info.channel);
  }
  if (taker.database.value_or(info.database) != info.database) {
    const bool is_couch = info.database == state::StateDatabase::kCouchDb;
    return Fail(ErrorCode::kInvalid,
                "the snapshot in '{}' is of a peer that validates by the rules of {}: set ledger.state.stateDatabase "
                "to it if all peers of the channel do",
                from, is_couch ? "CouchDB" : "goleveldb");
  }
  const std::string folder = taker.chains + "/" + info.channel;
  if (runtime::IsTaken(folder)) return FindLedger(files, folder, info);
  // What is wrong with a damaged configuration shows when the files are checked.
  const auto promised = committer::ReadSnapshotConfig(snapshot, info.channel);
  if (promised && !(*promised)->application_organizations().contains(taker.organization)) {
    return Fail(
        ErrorCode::kInvalid,
        "the organisation '{}' (peer.localMspId) is not in channel '{}' after block {}: join by a later snapshot",
        taker.organization, info.channel, info.last_block);
  }
  GRAPEVINE_ASSIGN(auto&& draft, runtime::FolderDraft::Make(files, folder + runtime::kDraftEnd));
  const SnapshotSource own{.files = &files, .folder = SnapshotFolderOf(draft->path())};
  GRAPEVINE_TRY(files.MakeFolder(own.folder));
  GRAPEVINE_TRY(committer::CopySnapshot(snapshot, info, files, own.folder, stop));
  GRAPEVINE_ASSIGN(auto&& config, committer::ReadSnapshotConfig(own, info.channel));
  GRAPEVINE_TRY(ledger::WriteChainStart(files, draft->path(),
                                        {.first_block = info.last_block + 1, .previous_hash = info.last_block_hash}));
  return SnapshotLedger{.info = std::move(info), .config = std::move(config), .folder = std::move(draft)};
}

}  // namespace grapevine::datafolder
