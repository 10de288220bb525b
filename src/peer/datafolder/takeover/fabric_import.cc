#include "datafolder/takeover/fabric_import.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "datafolder/block_numbers_file.h"
#include "datafolder/data_folder.h"
#include "datafolder/left_out_channels.h"
#include "datafolder/takeover/channel_copy.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/fabric_sets_import.h"
#include "datafolder/takeover/ledger_continuation.h"
#include "datafolder/takeover/shared_folder.h"
#include "datafolder/takeover/take_over_check.h"
#include "ledger/chain_start.h"
#include "os/folder_draft.h"
#include "os/read_file.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/revisit.h"

namespace grapevine::datafolder {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// This file lies beside a channel's blocks, and lists the Fabric peer's snapshot requests as of the last import.
constexpr const char* kImportedRequestsFile = "grapevine_fabric_requests";
constexpr std::size_t kMaxPreparedNoteBytes = 32;

class Importer {
 public:
  Importer(base::FileSystem& files, const FabricFolder& from, DataFolder& to, const ImportControl& control)
      : files_(files), from_(from), to_(to), requests_folder_(SnapshotRequestsFolder(to.folder())), control_(control) {}

  Result<ImportedLedger> Import(const FabricLedger& ledger) {
    GRAPEVINE_ASSIGN(const bool was_here, to_.LedgerExists(ledger.channel));
    ImportedLedger imported{.channel = ledger.channel,
                            .height = ledger.height,
                            .private_sets = 0,
                            .left_out = was_here ? "it is here already" : ledger.obstacle,
                            .was_here = was_here,
                            .is_leaving = ledger.is_leaving,
                            .private_height = ledger.private_height,
                            .is_paused = ledger.is_paused,
                            .missing_sets = ledger.missing_sets};
    if (ledger.is_leaving) return imported;
    if (was_here) {
      auto done = ContinueLedger(files_, from_.folder(), ledger, to_, control_);
      if (done) done = ForgetPreparedPosition(ledger.channel, to_.LedgerFolder(ledger.channel));
      if (!done) return std::unexpected(done.error());
      GRAPEVINE_ASSIGN(imported.private_sets, ImportPrivateSets(from_, ledger, to_.private_data(), control_));
    } else if (auto added = AddChannel(ledger, imported); !added) {
      return std::unexpected(IsFullDisk(added.error()) ? FreeDisk(ledger.channel, added.error()) : added.error());
    } else if (!imported.left_out.empty()) {
      return imported;
    }
    GRAPEVINE_TRY(MergeSnapshotRequests(ledger.channel));
    return imported;
  }

  // A backup of blocks may have been restored into the Fabric peer's part of a shared folder.
  void WarnOfUnlistedBlocks(const std::vector<FabricLedger>& ledgers) const {
    for (const std::string& name : files_.List(from_.BlocksOf("")).value_or(std::vector<std::string>())) {
      const bool is_listed = std::ranges::find(ledgers, name, &FabricLedger::channel) != ledgers.end();
      if (is_listed || !IsChannelName(name) || to_.HasLedger(name)) continue;
      control_.log.Warn(
          "channel {}: the blocks in '{}' are not used, because the Fabric peer does not list this channel; if they "
          "are a backup, stop this peer and move that folder into '{}'",
          name, from_.BlocksOf(name), to_.chains_folder());
    }
  }

 private:
  // The copy must not keep a full disk full.
  base::Error FreeDisk(const std::string& channel, const base::Error& error) {
    static_cast<void>(DiscardChannelCopy(files_, to_, channel));
    const DiskNeed need =
        EstimateDiskNeed(files_, from_.folder(), to_.folder(), {channel}, control_.snapshots_folder, control_.compress);
    return {error.code, error.message + "; the channel needs " + need.ToString(), error.cause};
  }

  // A preparation has read a running peer, which may have reconciled sets below the import's position since. Without
  // the position, the import begins at the first block whose missing sets are not recorded. The note is then set to 0,
  // so that an interrupted import keeps its own position.
  Result<void> ForgetPreparedPosition(const std::string& channel, const std::string& folder) {
    const auto file = files_.OpenForRead(folder + "/" + kPreparedNote);
    if (!file) return file.error().code == ErrorCode::kNotFound ? Result<void>() : std::unexpected(file.error());
    GRAPEVINE_ASSIGN(const auto& note, (*file)->ReadAt(0, kMaxPreparedNoteBytes));
    if (note == "0" || note == kForeignPrivateData) return {};
    base::IndexBatch batch;
    privatestore::ImportedSets(to_.private_data(), channel).SetPosition(0, batch);
    GRAPEVINE_TRY(to_.private_data().Write(batch, true));
    return ledger::WriteFileOnce(files_, folder, kPreparedNote, "0");
  }

  // The progress of a private store may be that of an earlier ledger, unless a preparation of this one has made it.
  Result<void> ForgetEarlierProgress(const std::string& channel) {
    const auto note =
        runtime::ReadTextFile(to_.ImportFolder(channel) + "/" + kPreparedNote, "the note of a preparation");
    if (note && *note != kForeignPrivateData) return {};
    privatestore::CommittedStore store(to_.private_data(), channel);
    return privatestore::RevisitBlocks(store, 0);
  }

  Result<void> AddChannel(const FabricLedger& ledger, ImportedLedger& imported) {
    GRAPEVINE_ASSIGN(auto&& copied, UpdateChannelCopy(files_, from_.folder(), to_, ledger.channel, control_));
    imported.left_out = std::move(copied.left_out);
    if (!imported.left_out.empty()) return {};
    GRAPEVINE_TRY(ForgetPreparedPosition(ledger.channel, to_.ImportFolder(ledger.channel)));
    GRAPEVINE_TRY(ForgetEarlierProgress(ledger.channel));
    GRAPEVINE_ASSIGN(const auto& sets, ImportPrivateSets(from_, ledger, to_.private_data(), control_, /*is_new=*/true));
    imported.private_sets = sets;
    GRAPEVINE_TRY(AdoptChannelCopy(files_, to_, ledger.channel, ledger.is_paused));
    if (ledger.is_paused) {
      control_.log.Info("channel {0}: paused, as it is at the Fabric peer; `grapevine node resume -c {0}` opens it",
                        ledger.channel);
    }
    return {};
  }

  // Applies only what the Fabric peer has changed since the last import. Otherwise a request that the node has
  // fulfilled or cancelled would come back at every start.
  Result<void> MergeSnapshotRequests(const std::string& channel) {
    const auto now = from_.SnapshotRequests(channel);
    if (!now && now.error().code == ErrorCode::kNotFound) return {};
    if (!now) return std::unexpected(now.error());
    GRAPEVINE_ASSIGN(const auto& before, ReadBlockNumbers(files_, to_.LedgerFolder(channel), kImportedRequestsFile));
    if (*now == before) return {};
    GRAPEVINE_ASSIGN(auto&& own, ReadBlockNumbers(files_, requests_folder_, channel));
    std::erase_if(own, [&](std::uint64_t block) { return before.contains(block) && !now->contains(block); });
    for (const std::uint64_t block : *now) {
      if (before.contains(block) || !own.insert(block).second) continue;
      control_.log.Info("channel {}: the Fabric peer's request for a snapshot of block {} is taken over", channel,
                        block);
    }
    GRAPEVINE_TRY(WriteBlockNumbers(files_, requests_folder_, channel, own));
    return WriteBlockNumbers(files_, to_.LedgerFolder(channel), kImportedRequestsFile, *now);
  }

  base::FileSystem& files_;
  const FabricFolder& from_;
  DataFolder& to_;
  const std::string requests_folder_;
  const ImportControl& control_;
};

}  // namespace

Result<FabricImport> ImportFabricFolder(base::FileSystem& files, const std::string& from, const std::string& to,
                                        const std::string& organization, const ImportControl& control) {
  if (organization.empty()) return Fail(ErrorCode::kInvalid, "peer.localMspId is not set: it says whose data this is");
  GRAPEVINE_ASSIGN(auto&& data, DataFolder::Open(files, to));
  GRAPEVINE_ASSIGN(const auto& scratch,
                   runtime::FolderDraft::Make(files, to + "/grapevine/import" + runtime::kDraftEnd));
  GRAPEVINE_ASSIGN(const auto& folder, FabricFolder::Open(files, from, scratch->path()));
  GRAPEVINE_ASSIGN(const auto& ledgers, folder->Ledgers());
  FabricImport done;
  Importer importer(files, *folder, *data, control);
  for (const FabricLedger& ledger : ledgers) {
    auto imported = importer.Import(ledger);
    if (!imported) return base::Wrap(imported.error(), "channel {}", ledger.channel);
    done.ledgers.push_back(std::move(*imported));
  }
  // The Fabric peer no longer has the channels of the remaining copies, or the node has joined them.
  GRAPEVINE_TRY(DiscardOtherCopies(files, *data, {}));
  importer.WarnOfUnlistedBlocks(ledgers);
  std::map<std::string, std::string> left_out;
  for (const ImportedLedger& ledger : done.ledgers) {
    if (!ledger.left_out.empty() && !ledger.was_here && !ledger.is_leaving) left_out[ledger.channel] = ledger.left_out;
  }
  GRAPEVINE_TRY(LeftOutRecords(files, to).Record(left_out));
  GRAPEVINE_ASSIGN(
      done.packages,
      folder->CopyPackages(ChaincodeFolder(to, to == OwnPartOf(from) ? from : "", "lifecycle") + "/chaincodes"));
  return done;
}

}  // namespace grapevine::datafolder
