// What administrators change in the data folder of a peer that does not run.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "base/ascii.h"
#include "committer/commit_hash_log.h"
#include "committer/rebuild_check.h"
#include "committer/snapshot_reader.h"
#include "committer/trusted_blocks.h"
#include "datafolder/data_folder.h"
#include "ledger/block_files.h"
#include "ledger/block_index.h"
#include "ledger/sealed_files.h"
#include "ledger/store_sharing.h"
#include "ledger/varint.h"
#include "os/copy_file.h"
#include "os/remove_folder.h"
#include "privatestore/store/revisit.h"
#include "state/state_store.h"

namespace grapevine::datafolder {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// These marks are files in the folder of a channel's blocks.
constexpr const char* kPausedMark = "grapevine_paused";
constexpr const char* kPausedText =
    "The peer does not open this channel until `grapevine node resume` is called for it.\n";
constexpr const char* kResetHeightFile = "__preResetHeight";  // Fabric's name
constexpr std::size_t kMaxNumberBytes = 20;

// A file may have another name in a backup, or in a Fabric peer's folder (linked_blocks.h), which must keep it whole.
Result<void> MakeOwn(base::FileSystem& files, const std::string& path) {
  GRAPEVINE_ASSIGN(const auto& is_plain, ledger::FileExists(files, path));
  if (!is_plain) return {};
  std::error_code error;
  return std::filesystem::hard_link_count(path, error) == 1 ? Result<void>() : runtime::CopyFile(files, path, path);
}

// Only the part that stays is unpacked from a sealed file, because the rest may be damaged.
Result<void> ShortenBlockFile(base::FileSystem& files, const std::filesystem::path& path, std::uint64_t size) {
  if (size > 0 && !files.OpenForRead(path)) {
    const auto sealed = ledger::OpenBlockFile(files, path);
    GRAPEVINE_ASSIGN(const auto& kept, sealed ? (*sealed)->ReadAt(0, size) : std::unexpected(sealed.error()));
    GRAPEVINE_TRY(ledger::WriteFileOnce(files, path.parent_path(), path.filename(), kept));
  }
  GRAPEVINE_ASSIGN(const auto& file, files.OpenForAppend(path));
  auto done = file->Truncate(size);
  if (done) done = file->Sync();
  return done ? ledger::RemoveFileIfPresent(files, path.string() + ledger::kSealedEnd) : done;
}

// Returns where the block after `number` begins, which has no entry if it is damaged.
Result<ledger::RecordLocation> FindEndOfBlock(const ledger::BlockIndex& index, std::uint64_t number) {
  if (const auto next = index.FindBlock(number + 1); next && *next) return **next;
  GRAPEVINE_ASSIGN(const auto& entry, index.FindEntry(number));
  if (!entry || !entry->checksum) return Fail(ErrorCode::kCorrupt, "block {} is not in the index", number + 1);
  ledger::RecordLocation end = entry->location;
  end.offset += ledger::VarintSize(entry->body_bytes) + entry->body_bytes;
  return end;
}

// Blocks from `first` up to `end` are in a ledger.
struct Extent {
  std::uint64_t first = 0;
  std::uint64_t end = 0;
  bool is_damaged = false;  // The last of them cannot be read, and an unknown number follows.
};

Result<Extent> MeasureLedger(base::FileSystem& files, DataFolder& data, const std::string& channel) {
  const auto opened = data.OpenLedger(channel);
  if (opened) return Extent{.first = opened->store->first_block(), .end = opened->store->height()};
  const auto last = data.block_index(channel).RebuiltTo().value_or(std::nullopt);
  const auto start = ledger::ReadChainStart(files, data.LedgerFolder(channel));
  if (opened.error().code != ErrorCode::kCorrupt || data.is_index_damaged() || !last || !start)
    return std::unexpected(opened.error());
  return Extent{.first = start->first_block, .end = *last + 2, .is_damaged = true};
}

// Returns 0 if the world state cannot be read.
std::uint64_t HeightOfStoredState(committer::StateFolder& folder) {
  const auto index = folder.Open();
  const auto savepoint = index ? state::StateStore(**index).ReadSavepoint().value_or(std::nullopt) : std::nullopt;
  return savepoint ? savepoint->block + 1 : 0;
}

// The blocks that stay after a rollback are still the Fabric peer's. Each opening of the ledger has checked the note,
// whose block may now lie behind damage.
Result<void> TrustOnlyUpTo(const ledger::BlockReader& blocks, std::uint64_t last_block) {
  GRAPEVINE_ASSIGN(const auto& note, blocks.ReadNote(committer::kTrustedBlocksNote));
  const auto height = base::ParseNumber<std::uint64_t>(base::ByteView(note).substr(0, note.find(' ')));
  if (height.value_or(0) <= last_block + 1) return {};
  const auto last = blocks.Read(last_block);
  GRAPEVINE_ASSIGN(const auto& view, last ? ledger::ParseBlock(*last) : std::unexpected(last.error()));
  return blocks.WriteNote(committer::kTrustedBlocksNote, committer::DescribeTrustedBlocks(view));
}

}  // namespace

Result<void> DataFolder::AdoptLedger(const std::string& channel, const std::string& folder, bool is_paused) {
  auto done = FinishRemoval(channel);
  if (done) done = folder == ImportFolder(channel) ? ForgetIndex(channel) : ClearPlace(channel);
  return done ? MoveLedger(channel, folder, is_paused) : done;
}

Result<void> DataFolder::FinishImport(const std::string& channel, bool is_paused) {
  auto done = RemoveIfThere(ImportFolder(channel), kPausedMark);  // An interrupted call may have written it.
  return done ? MoveLedger(channel, ImportFolder(channel), is_paused) : done;
}

Result<void> DataFolder::MoveLedger(const std::string& channel, const std::string& folder, bool is_paused) {
  auto done = is_paused ? ledger::WriteFileOnce(files_, folder, kPausedMark, kPausedText) : Result<void>();
  if (done) done = files_.Rename(folder, LedgerFolder(channel));
  return done ? files_.SyncFolder(chains_folder()) : done;
}

// ---- Paused channels

bool DataFolder::IsPaused(const std::string& channel) const {
  return files_.OpenForRead(LedgerFolder(channel) + "/" + kPausedMark).has_value();
}

std::vector<std::string> DataFolder::PausedChannels() const {
  std::vector<std::string> names = Ledgers().value_or(std::vector<std::string>());
  std::erase_if(names, [this](const std::string& name) { return !IsPaused(name); });
  return names;
}

Result<void> DataFolder::Pause(const std::string& channel) {
  if (!IsChannelName(channel) || !HasLedger(channel)) {
    return Fail(ErrorCode::kNotFound, "cannot update ledger status, ledger [{}] does not exist", channel);
  }
  return ledger::WriteFileOnce(files_, LedgerFolder(channel), kPausedMark, kPausedText);
}

Result<void> DataFolder::Resume(const std::string& channel) {
  if (!IsChannelName(channel) || !HasLedger(channel)) {
    return Fail(ErrorCode::kNotFound, "cannot update ledger status, ledger [{}] does not exist", channel);
  }
  return RemoveIfThere(LedgerFolder(channel), kPausedMark);
}

// ---- Blocks that are fetched again

std::string DataFolder::ResetMark(const std::string& channel) const {
  return LedgerFolder(channel) + "/" + kResetHeightFile;
}

Result<std::uint64_t> DataFolder::ResetHeight(const std::string& channel) const {
  const std::string path = ResetMark(channel);
  auto file = files_.OpenForRead(path);
  if (!file && file.error().code == ErrorCode::kNotFound) return 0;
  if (!file) return std::unexpected(file.error());
  GRAPEVINE_ASSIGN(const auto& text, (*file)->ReadAt(0, kMaxNumberBytes));
  if (const auto height = base::ParseNumber<std::uint64_t>(text)) return *height;
  return Fail(ErrorCode::kCorrupt, "'{}' holds no number: remove it", path);
}

Result<void> DataFolder::ForgetResetHeight(const std::string& channel) {
  return RemoveIfThere(LedgerFolder(channel), kResetHeightFile);
}

Result<void> DataFolder::RollBack(const std::string& channel, std::uint64_t last_block) {
  if (!IsChannelName(channel) || !HasLedger(channel)) {
    return Fail(ErrorCode::kNotFound, "ledgerID [{}] does not exist", channel);
  }
  GRAPEVINE_ASSIGN(const auto& blocks, MeasureLedger(files_, *this, channel));
  if (last_block < blocks.first) {
    return Fail(ErrorCode::kInvalid, "block {} is not here: the ledger began with a snapshot, its first block is {}",
                last_block, blocks.first);
  }
  if (const auto snapshot = FindSnapshot(channel)) {
    const auto info = committer::ReadSnapshotInfo(*snapshot);
    if (info && last_block < info->last_block) {
      return Fail(ErrorCode::kInvalid, "block {} is too early: the world state begins with a snapshot of block {}",
                  last_block, info->last_block);
    }
  }
  if (last_block + 1 >= blocks.end) {
    return Fail(ErrorCode::kInvalid, "target block number [{}] should be less than the biggest block number [{}]",
                last_block, blocks.end - 1);
  }
  const ledger::BlockReader reader(files_, *index_,
                                   {.folder = LedgerFolder(channel), .channel = channel, .limits = {}, .start = {}});
  auto sound = CheckNeededSnapshot(channel);
  if (sound) sound = committer::CheckRebuild(std::nullopt, reader, blocks.first, last_block + 1);
  if (const ledger::DamagedBlocks& damaged = reader.sharing().damaged; damaged.count() > 0) {
    return Fail(ErrorCode::kCorrupt,
                "channel '{}' is not rolled back, because block {} is damaged or unreadable: choose an earlier one, or "
                "start the peer, whose scrub repairs it",
                channel, damaged.lowest());
  }
  if (!sound) return base::Wrap(sound.error(), "channel '{}' is not rolled back", channel);
  GRAPEVINE_TRY(RevisitPrivateData(channel));
  committer::RecordCommitHashes(state(channel), reader);
  GRAPEVINE_ASSIGN(const auto& before, ResetHeight(channel));
  const std::uint64_t validated = blocks.is_damaged ? HeightOfStoredState(state(channel)) : 0;
  auto done = ledger::WriteFileOnce(files_, LedgerFolder(channel), kResetHeightFile,
                                    fmt::format("{}", std::max({blocks.end, validated, before})));
  if (done) done = TrustOnlyUpTo(reader, last_block);
  if (done) done = state(channel).Remove();
  return done ? CutBlocks(channel, last_block) : done;
}

// The index, which has the place of the first one that goes, is built anew from what is left.
Result<void> DataFolder::CutBlocks(const std::string& channel, std::uint64_t last_block) {
  const auto cut = FindEndOfBlock(block_index(channel), last_block);
  if (!cut) return base::Wrap(cut.error(), "channel '{}'", channel);
  const std::string folder = LedgerFolder(channel);
  GRAPEVINE_ASSIGN(auto&& numbers, ledger::ListPresentBlockFiles(files_, folder));
  GRAPEVINE_TRY(MakeOwn(files_, ledger::BlockFilePath(folder, cut->file)));
  GRAPEVINE_TRY(ForgetIndex(channel));
  for (; !numbers.empty() && numbers.back() > cut->file; numbers.pop_back()) {
    GRAPEVINE_TRY(ledger::RemoveBlockFile(files_, ledger::BlockFilePath(folder, numbers.back())));
  }
  const auto shortened = ShortenBlockFile(files_, ledger::BlockFilePath(folder, cut->file), cut->offset);
  return shortened ? files_.SyncFolder(folder) : shortened;
}

Result<void> DataFolder::Reset() {
  GRAPEVINE_ASSIGN(const auto& channels, Ledgers());
  std::vector<std::string> begun_by_snapshot;
  std::ranges::copy_if(channels, std::back_inserter(begun_by_snapshot),
                       [this](const std::string& channel) { return FindSnapshot(channel).has_value(); });
  if (!begun_by_snapshot.empty()) {
    return Fail(ErrorCode::kInvalid,
                "cannot reset channels because the peer contains channel(s) [{}] that were bootstrapped from snapshot",
                fmt::join(begun_by_snapshot, " "));
  }
  for (const std::string& channel : channels) {
    GRAPEVINE_ASSIGN(const auto& blocks, MeasureLedger(files_, *this, channel));
    if (blocks.end <= blocks.first + 1) continue;
    GRAPEVINE_TRY(RollBack(channel, blocks.first));
  }
  return {};
}

// ---- Channels and databases that go

Result<void> DataFolder::Remove(const std::string& channel) {
  bool exists = std::erase(interrupted_removals_, channel) > 0 || (IsChannelName(channel) && HasLedger(channel));
  // The private data of a prepared take-over has no ledger either, but is still needed.
  if (!exists && IsChannelName(channel) && !runtime::IsTaken(ImportFolder(channel))) {
    privatestore::CommittedStore store(*private_data_, channel);
    if (auto loaded = store.Load(); !loaded) {
      return base::Wrap(loaded.error(), "unjoin channel [{}]: cannot look for its private data", channel);
    }
    exists = store.progress().has_value();
  }
  if (!exists) {
    return Fail(ErrorCode::kNotFound, "unjoin channel [{0}]: cannot update ledger status, ledger [{0}] does not exist",
                channel);
  }
  GRAPEVINE_TRY(files_.MakeFolder(removals_folder()));
  GRAPEVINE_TRY(ledger::WriteFileOnce(files_, removals_folder(), channel, ""));
  const auto removed = FinishRemoval(channel);
  return removed ? RemoveDamagedValues(channel) : removed;
}

// The files that a repair has set aside have the values of all channels.
Result<void> DataFolder::RemoveDamagedValues(const std::string& channel) {
  const std::string aside = private_data_->set_aside_folder();
  if (!runtime::IsTaken(aside)) return {};
  GRAPEVINE_ASSIGN(const auto& others, Ledgers());
  if (others.empty()) return runtime::RemoveFolder(aside);
  return Fail(
      ErrorCode::kCorrupt,
      "channel [{}] is unjoined, but the damaged files in '{}' may still have its private values: remove that "
      "folder, whose intact records were all copied. The peer removes it once no other channel lacks private data",
      channel, aside);
}

// Finishes the removals that a crash or the disk has interrupted. One that fails again concerns its channel only.
Result<void> DataFolder::FinishRemovals() {
  const auto channels = files_.List(removals_folder());
  if (!channels && channels.error().code == ErrorCode::kNotFound) return {};
  if (!channels) return std::unexpected(channels.error());
  for (const std::string& channel : *channels) {
    if (!IsChannelName(channel)) continue;
    interrupted_removals_.push_back(channel);
    if (const auto removed = FinishRemoval(channel); !removed) LeaveOver(removed.error());
  }
  return {};
}

// Does nothing unless the channel is marked as removed. No ledger is opened under that mark, or the next start would
// delete it.
Result<void> DataFolder::FinishRemoval(const std::string& channel) {
  const auto marked = files_.List(removals_folder());
  if (!marked && marked.error().code != ErrorCode::kNotFound) return std::unexpected(marked.error());
  if (!marked || !std::ranges::binary_search(*marked, channel)) return {};
  auto removed = RemovePrivateData(channel);
  if (removed) removed = RemoveState(channel);
  if (removed) removed = ForgetIndex(channel);
  if (removed) removed = runtime::RemoveFolder(LedgerFolder(channel));
  if (removed) removed = files_.SyncFolder(chains_folder());
  if (removed) removed = RemoveIfThere(SnapshotRequestsFolder(folder_), channel);
  if (removed) removed = RemoveIfThere(removals_folder(), channel);
  if (!removed) return base::Wrap(removed.error(), "deleting ledger [{}]", channel);
  return {};
}

Result<void> DataFolder::RemovePrivateData(const std::string& channel) {
  GRAPEVINE_TRY(private_data_->OpenExisting());
  GRAPEVINE_TRY(DeleteKeys(*private_data_, channel));
  return private_data_->Compact(channel + '\0', channel + '\1');
}

// A new validation may accept a purge that the last one rejected. The recovery of a damaged store reads all blocks
// anyway.
Result<void> DataFolder::RevisitPrivateData(const std::string& channel) {
  std::uint64_t first = 0;
  if (const auto snapshot = FindSnapshot(channel)) {
    GRAPEVINE_ASSIGN(const auto& info, committer::ReadSnapshotInfo(*snapshot));
    first = info.last_block + 1;
  }
  privatestore::CommittedStore store(*private_data_, channel);
  const auto noted = privatestore::RevisitBlocks(store, first);
  if (noted || noted.error().code == ErrorCode::kCorrupt) return {};
  return base::Wrap(noted.error(), "cannot prepare the private data of channel '{}' for a new validation", channel);
}

Result<void> DataFolder::RemoveDatabases(const std::vector<std::string>& changing) {
  GRAPEVINE_ASSIGN(const auto& channels, Ledgers());
  for (const std::string& channel : changing) {
    if (std::ranges::count(channels, channel) > 0) continue;
    return Fail(ErrorCode::kNotFound, "nothing is removed, because this peer has no channel '{}'", channel);
  }
  for (const std::string& channel : channels) {
    auto sound = CheckNeededSnapshot(channel);
    if (sound) sound = committer::CheckIndexRebuild(files_, LedgerFolder(channel), block_index(channel));
    if (!sound)
      return base::Wrap(sound.error(), "nothing is removed, because channel '{}' could not be rebuilt", channel);
  }
  for (const std::string& channel : channels) {
    GRAPEVINE_TRY(RevisitPrivateData(channel));
    if (std::ranges::count(changing, channel) > 0) {
      GRAPEVINE_TRY(RemoveIfThere(LedgerFolder(channel), committer::kCommitHashesFile));
    } else {
      const ledger::BlockReader reader(
          files_, *index_, {.folder = LedgerFolder(channel), .channel = channel, .limits = {}, .start = {}});
      committer::RecordCommitHashes(state(channel), reader);
    }
    GRAPEVINE_TRY(state(channel).Remove());
    GRAPEVINE_TRY(ForgetIndex(channel));
  }
  return {};
}

}  // namespace grapevine::datafolder
