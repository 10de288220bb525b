// What administrators change in the data folder of a peer that does not run.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "base/ascii.h"
#include "follower/snapshot_reader.h"
#include "follower/trusted_blocks.h"
#include "ledger/block_files.h"
#include "ledger/block_index.h"
#include "ledger/sealed_files.h"
#include "os/copy_file.h"
#include "os/remove_folder.h"
#include "storage/data_folder.h"

namespace grapevine::runtime {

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
  if (const auto unpacked = ledger::UnpackBlockFile(files, path); !unpacked) return std::unexpected(unpacked.error());
  std::error_code error;
  return std::filesystem::hard_link_count(path, error) == 1 ? Result<void>() : CopyFile(files, path, path);
}

// Blocks from `first` up to `end` are in a ledger.
struct Extent {
  std::uint64_t first = 0;
  std::uint64_t end = 0;
};

Result<Extent> MeasureLedger(DataFolder& data, const std::string& channel) {
  const auto opened = data.OpenLedger(channel);
  if (!opened) return std::unexpected(opened.error());
  return Extent{.first = opened->store->first_block(), .end = opened->store->height()};
}

// The blocks that stay after a rollback are still the Fabric peer's.
Result<void> TrustOnlyUpTo(const ledger::BlockReader& blocks, std::uint64_t last_block) {
  const auto height = follower::ReadTrustedHeight(blocks);
  if (!height) return std::unexpected(height.error());
  if (*height <= last_block + 1) return {};
  const auto last = blocks.Read(last_block);
  const auto view = last ? ledger::ParseBlock(*last) : std::unexpected(last.error());
  if (!view) return std::unexpected(view.error());
  return blocks.WriteNote(follower::kTrustedBlocksNote, follower::DescribeTrustedBlocks(*view));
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
  const auto text = (*file)->ReadAt(0, kMaxNumberBytes);
  if (!text) return std::unexpected(text.error());
  if (const auto height = base::ParseNumber<std::uint64_t>(*text)) return *height;
  return Fail(ErrorCode::kCorrupt, "'{}' holds no number: remove it", path);
}

Result<void> DataFolder::ForgetResetHeight(const std::string& channel) {
  return RemoveIfThere(LedgerFolder(channel), kResetHeightFile);
}

Result<void> DataFolder::RollBack(const std::string& channel, std::uint64_t last_block) {
  if (!IsChannelName(channel) || !HasLedger(channel)) {
    return Fail(ErrorCode::kNotFound, "ledgerID [{}] does not exist", channel);
  }
  const auto blocks = MeasureLedger(*this, channel);
  if (!blocks) return std::unexpected(blocks.error());
  if (last_block < blocks->first) {
    return Fail(ErrorCode::kInvalid, "block {} is not here: the ledger began with a snapshot, its first block is {}",
                last_block, blocks->first);
  }
  if (const auto snapshot = FindSnapshot(channel)) {
    const auto info = follower::ReadSnapshotInfo(*snapshot);
    if (info && last_block < info->last_block) {
      return Fail(ErrorCode::kInvalid, "block {} is too early: the world state begins with a snapshot of block {}",
                  last_block, info->last_block);
    }
  }
  if (last_block + 1 >= blocks->end) {
    return Fail(ErrorCode::kInvalid, "target block number [{}] should be less than the biggest block number [{}]",
                last_block, blocks->end - 1);
  }
  const auto before = ResetHeight(channel);
  if (!before) return std::unexpected(before.error());
  auto done = ledger::WriteFileOnce(files_, LedgerFolder(channel), kResetHeightFile,
                                    fmt::format("{}", std::max(blocks->end, *before)));
  const ledger::BlockReader reader(files_, *index_,
                                   {.folder = LedgerFolder(channel), .channel = channel, .limits = {}, .start = {}});
  if (done) done = TrustOnlyUpTo(reader, last_block);
  if (done) done = state(channel).Remove();
  return done ? CutBlocks(channel, last_block) : done;
}

// The index, which has the place of the first one that goes, is built anew from what is left.
Result<void> DataFolder::CutBlocks(const std::string& channel, std::uint64_t last_block) {
  const auto cut = ledger::BlockIndex(*index_, channel).FindBlock(last_block + 1);
  if (!cut) return std::unexpected(cut.error());
  if (!*cut) return Fail(ErrorCode::kCorrupt, "block {} of channel '{}' is not in the index", last_block + 1, channel);
  const std::string folder = LedgerFolder(channel);
  auto numbers = ledger::ListBlockFiles(files_, folder);
  if (!numbers) return std::unexpected(numbers.error());
  if (auto own = MakeOwn(files_, ledger::BlockFilePath(folder, (*cut)->file)); !own) return own;
  if (auto forgotten = ForgetIndex(channel); !forgotten) return forgotten;
  for (; !numbers->empty() && numbers->back() > (*cut)->file; numbers->pop_back()) {
    auto removed = ledger::RemoveBlockFile(files_, ledger::BlockFilePath(folder, numbers->back()));
    if (!removed) return removed;
  }
  const auto file = files_.OpenForAppend(ledger::BlockFilePath(folder, (*cut)->file));
  if (!file) return std::unexpected(file.error());
  if (auto shortened = (*file)->Truncate((*cut)->offset); !shortened) return shortened;
  if (auto synced = (*file)->Sync(); !synced) return synced;
  return files_.SyncFolder(folder);
}

Result<void> DataFolder::Reset() {
  const auto channels = Ledgers();
  if (!channels) return std::unexpected(channels.error());
  std::vector<std::string> begun_by_snapshot;
  std::ranges::copy_if(*channels, std::back_inserter(begun_by_snapshot),
                       [this](const std::string& channel) { return FindSnapshot(channel).has_value(); });
  if (!begun_by_snapshot.empty()) {
    return Fail(ErrorCode::kInvalid,
                "cannot reset channels because the peer contains channel(s) [{}] that were bootstrapped from snapshot",
                fmt::join(begun_by_snapshot, " "));
  }
  for (const std::string& channel : *channels) {
    const auto blocks = MeasureLedger(*this, channel);
    if (!blocks) return std::unexpected(blocks.error());
    if (blocks->end <= blocks->first + 1) continue;
    if (auto done = RollBack(channel, blocks->first); !done) return done;
  }
  return {};
}

// ---- Channels and databases that go

Result<void> DataFolder::Remove(const std::string& channel) {
  if (!IsChannelName(channel) || !HasLedger(channel)) {
    return Fail(ErrorCode::kNotFound, "unjoin channel [{0}]: cannot update ledger status, ledger [{0}] does not exist",
                channel);
  }
  if (auto made = files_.MakeFolder(removals_folder()); !made) return made;
  if (auto marked = ledger::WriteFileOnce(files_, removals_folder(), channel, ""); !marked) return marked;
  return FinishRemoval(channel);
}

// Finishes the removals that a crash or the disk has interrupted. One that fails again concerns its channel only.
Result<void> DataFolder::FinishRemovals() {
  const auto channels = files_.List(removals_folder());
  if (!channels && channels.error().code == ErrorCode::kNotFound) return {};
  if (!channels) return std::unexpected(channels.error());
  for (const std::string& channel : *channels) {
    if (!IsChannelName(channel)) continue;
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
  if (removed) removed = RemoveFolder(LedgerFolder(channel));
  if (removed) removed = files_.SyncFolder(chains_folder());
  if (removed) removed = RemoveIfThere(SnapshotRequestsFolder(folder_), channel);
  if (removed) removed = RemoveIfThere(removals_folder(), channel);
  if (!removed) return base::Wrap(removed.error(), "deleting ledger [{}]", channel);
  return {};
}

Result<void> DataFolder::RemovePrivateData(const std::string& channel) {
  if (auto opened = private_data_->OpenExisting(); !opened) return std::unexpected(opened.error());
  if (auto deleted = DeleteKeys(*private_data_, channel); !deleted) return deleted;
  return private_data_->Compact(channel + '\0', channel + '\1');
}

Result<void> DataFolder::RemoveDatabases() {
  const auto channels = Ledgers();
  if (!channels) return std::unexpected(channels.error());
  for (const std::string& channel : *channels) {
    if (auto removed = state(channel).Remove(); !removed) return removed;
    if (auto forgotten = ForgetIndex(channel); !forgotten) return forgotten;
  }
  return {};
}

}  // namespace grapevine::runtime
