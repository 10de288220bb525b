// A peer's data folder (peer.fileSystemPath): ledgers in Fabric's layout (docs/protocol/ledger.md), and in a folder of
// its own what else must survive a restart.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/environment.h"
#include "base/files.h"
#include "committer/snapshot_source.h"
#include "database/leveldb_index.h"
#include "database/on_demand_index.h"
#include "datafolder/leveldb_state_folder.h"
#include "ledger/ledger.h"
#include "node/stores/store_error.h"
#include "os/folder_draft.h"

namespace grapevine::datafolder {

// Fabric's rule for names of channels; what passes is the name of a folder too.
bool IsChannelName(std::string_view name);

// Returns the subfolder that has a file for each channel, with the blocks of which snapshots are requested.
inline std::string SnapshotRequestsFolder(const std::string& data_folder) {
  return data_folder + "/grapevine/snapshot_requests";
}

// Returns the subfolder that has a folder of block files for each channel.
inline std::string ChainsFolder(const std::string& data_folder) { return data_folder + "/ledgersData/chains/chains"; }

// A take-over collects a channel's blocks in a folder whose name has this end. Unlike a draft, it survives the process.
inline constexpr std::string_view kImportFolderEnd = "_importing";

using StoreKind = node::StoreKind;
using StoreError = node::StoreError;
// It is called on the thread that meets the error, and must not use the store.
using ReportStoreError = std::function<void(const StoreError&)>;

// Owns the folder against other processes. All methods but state() block on the disk: call them at start or as jobs, on
// any thread, for each channel one at a time. `files` must outlive it; it must outlive its ledgers and their jobs on
// the workers.
class DataFolder {
 public:
  // Makes what is missing. Errors: kUnavailable if another process has it, kInvalid if it is a Fabric peer's or if a
  // backup was copied over it, kIo.
  static base::Result<std::unique_ptr<DataFolder>> Open(base::FileSystem& files, const std::string& folder);

  // Tells why the index of blocks found at Open was thrown away; it is rebuilt from the block files. Empty if it was
  // not.
  const std::string& discarded_index() const { return discarded_index_; }
  // Says what Open and UseRules should have deleted and could not, with the remedy. None of it keeps the peer from
  // running.
  const std::vector<std::string>& leftovers() const { return leftovers_; }

  // Passes the later errors of all databases to `report`. Call it before any of them is used.
  void ReportErrorsTo(ReportStoreError report);
  bool is_index_damaged() const { return index_->is_damaged(); }
  // Empties the index of blocks. No ledger may be open or be read; opening one builds its part again.
  base::Result<void> DiscardIndex() { return index_->Discard(); }

  // Channels with a ledger that the peer has not left, sorted. One that was never begun has no block.
  base::Result<std::vector<std::string>> Channels() const;
  // Whether there is a ledger, left or not.
  bool HasLedger(const std::string& channel) const;
  // Answers like HasLedger, but does not take a read error for a missing ledger.
  base::Result<bool> LedgerExists(const std::string& channel) const;
  // Where a channel's blocks are.
  std::string LedgerFolder(const std::string& channel) const;
  // Opens the ledger of a channel, or makes one that begins with `start`. kInvalid if the name is none of a channel.
  base::Result<std::unique_ptr<ledger::Ledger>> OpenLedger(base::Environment environment, const std::string& channel,
                                                           ledger::ChainStart start = {});
  // Opens a ledger on a worker, for the executor to go on with. Takes minutes if many blocks are to be indexed.
  base::Result<ledger::OpenedLedger> OpenLedger(const std::string& channel, ledger::ChainStart start = {},
                                                const ledger::StopAsked& stop_asked = {});

  const std::string& folder() const { return folder_; }
  // The folder of all ledgers.
  std::string chains_folder() const { return ChainsFolder(folder_); }
  // The snapshot with which the ledger of a channel begins; nothing if it begins with a block.
  std::optional<committer::SnapshotSource> FindSnapshot(const std::string& channel) const;
  // Is like FindSnapshot, but fails with kCorrupt if the channel has a world state whose snapshot is lost.
  base::Result<std::optional<committer::SnapshotSource>> FindNeededSnapshot(const std::string& channel) const;
  // Makes a ledger, not open yet, of the folder with what it begins with. kInvalid if there is one already, or if the
  // channel's private data belongs to another network than the folder's snapshot.
  base::Result<void> BeginLedger(const std::string& channel, runtime::FolderDraft& folder);
  // Moves a folder with durable block files, on the same file system, into the place of a channel that has no ledger.
  base::Result<void> AdoptLedger(const std::string& channel, const std::string& folder, bool is_paused = false);
  // These are for a channel without a ledger, whose blocks are being taken over. They have the channel's part of the
  // index and its world state already. Joining the channel removes them.
  std::string ImportFolder(const std::string& channel) const {
    return LedgerFolder(channel) + std::string(kImportFolderEnd);
  }
  base::Result<void> BeginImport(const std::string& channel);
  base::Result<ledger::OpenedLedger> OpenImport(const std::string& channel, const ledger::StopAsked& stop_asked);
  LevelDbStateFolder ImportState(const std::string& channel);
  base::Result<void> FinishImport(const std::string& channel, bool is_paused);

  // Returns the channel's part of the index of blocks.
  ledger::BlockIndex block_index(const std::string& channel) { return {*index_, channel}; }
  // Deletes that part. The ledger must not be open; opening it builds the index again.
  base::Result<void> ForgetIndex(const std::string& channel);

  // The index for the private data of all channels. It appears on the disk with its first entry.
  runtime::OnDemandIndex& private_data() { return *private_data_; }

  // World states are validated by the rules of this name from now on: those that were validated by others are removed.
  // Empty: there are none. Before any is used.
  base::Result<void> UseRules(const std::string& name);
  // Returns the folder of a channel's world state. One executor.
  committer::StateFolder& state(const std::string& channel);

  // Durable: whether the peer takes part in a channel whose ledger is there. Any thread.
  base::Result<void> MarkLeft(const std::string& channel);
  base::Result<void> UnmarkLeft(const std::string& channel);

  // Durable: a paused channel is no part of Channels until it is resumed. kNotFound if it has no ledger.
  base::Result<void> Pause(const std::string& channel);
  base::Result<void> Resume(const std::string& channel);
  bool IsPaused(const std::string& channel) const;
  // Lists the paused channels in order of name.
  std::vector<std::string> PausedChannels() const;

  // What changes the ledgers of a peer that does not run. A crash in between leaves what the next start can use, and
  // the same call again finishes it; errors are in Fabric's words where it has the same.

  // Blocks behind `last_block` are gone, to be fetched again. ResetHeight tells how many there were.
  base::Result<void> RollBack(const std::string& channel, std::uint64_t last_block);
  // Rolls all ledgers back to their genesis blocks, paused ones too.
  base::Result<void> Reset();
  // Removes everything of a channel. Its private data goes also if its blocks were removed by hand. Fails with
  // kCorrupt if all is done but for damaged files of the private store, which other channels share.
  base::Result<void> Remove(const std::string& channel);
  base::Result<void> RemovePrivateData(const std::string& channel);
  // World states and the index of blocks, which the next start makes anew from the blocks. It reads all blocks and
  // snapshots first, and removes nothing if one is damaged. The blocks of the `changing` channels may then get other
  // results than they had.
  base::Result<void> RemoveDatabases(const std::vector<std::string>& changing = {});

  // The height that a ledger had before it was rolled back; 0 if it was not, or has been there again.
  base::Result<std::uint64_t> ResetHeight(const std::string& channel) const;
  base::Result<void> ForgetResetHeight(const std::string& channel);
  // Returns the path of the file that has that height.
  std::string ResetMark(const std::string& channel) const;

  // The greatest incarnation that the peer has used; 0 if it never ran.
  base::Result<std::uint64_t> ReadIncarnation() const;
  base::Result<void> WriteIncarnation(std::uint64_t incarnation);
  // These keep membership::MembershipConfig::stored_members. The text is empty if there is no file.
  base::Result<std::string> ReadMembers() const;
  base::Result<void> WriteMembers(const std::string& text);
  // These keep channel::GossipConfig::stored_channels in the same way.
  base::Result<std::string> ReadAnnounced() const;
  base::Result<void> WriteAnnounced(const std::string& text);

 private:
  DataFolder(base::FileSystem& files, std::string folder)
      : files_(files),
        folder_(std::move(folder)),
        private_data_(std::make_unique<runtime::OnDemandIndex>(own_folder() + "/private_data")) {}
  base::Result<void> Prepare();
  base::Result<void> RemoveDrafts();
  base::Result<std::string> ReadHints(const char* name, std::size_t max_bytes) const;
  static base::Result<void> DeleteKeys(base::KeyValueIndex& index, const std::string& channel);
  base::Result<void> RemoveIfThere(const std::string& folder, const std::string& name);
  base::Result<std::vector<std::string>> Ledgers() const;
  base::Result<void> CutBlocks(const std::string& channel, std::uint64_t last_block);
  base::Result<void> MoveLedger(const std::string& channel, const std::string& folder, bool is_paused);
  base::Result<void> ClearPlace(const std::string& channel);
  base::Result<void> DistrustReplacedBlocks(const ledger::BlockStore& store);
  base::Result<void> FinishRemovals();
  base::Result<void> FinishRemoval(const std::string& channel);
  base::Result<void> RemoveState(const std::string& channel);
  base::Result<void> RemoveStates();
  base::Result<void> ForgetHashesOfOtherRules();
  base::Result<void> RemoveDamagedValues(const std::string& channel);
  base::Result<void> RevisitPrivateData(const std::string& channel);
  base::Result<void> CheckNeededSnapshot(const std::string& channel) const;
  void LeaveOver(const base::Error& error);
  std::string removals_folder() const { return own_folder() + "/removed_channels"; }
  std::string own_folder() const { return folder_ + "/grapevine"; }
  void MoveStates();
  // Where administrators of Fabric's peers remove it to have the state made anew.
  std::string states_folder() const { return folder_ + "/ledgersData/stateLeveldb"; }

  base::FileSystem& files_;
  std::string folder_;
  std::string discarded_index_;
  std::vector<std::string> leftovers_;
  std::unique_ptr<base::FolderLock> lock_;
  ReportStoreError report_;
  std::unique_ptr<runtime::LevelDbIndex> index_;
  std::unique_ptr<runtime::OnDemandIndex> private_data_;
  std::map<std::string, LevelDbStateFolder> states_;  // by channel
  // The mutexes guard the marks of left channels, which a job and the executor may both write, and the files
  // of the incarnation and the members.
  std::mutex marking_;
  mutable std::mutex incarnation_;
  std::vector<std::string> interrupted_removals_;  // Open has found these channels marked as removed.
};

}  // namespace grapevine::datafolder
