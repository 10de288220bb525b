#include "datafolder/backup/backup.h"

#include <fmt/chrono.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <system_error>
#include <utility>

#include "committer/shown_limit.h"
#include "committer/snapshot_reader.h"
#include "committer/stored_configs.h"
#include "committer/trusted_blocks.h"
#include "datafolder/backup/block_backup.h"
#include "datafolder/backup/private_backup.h"
#include "datafolder/backup/restore.h"
#include "datafolder/data_folder.h"
#include "datafolder/snapshot_ledger.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/shared_folder.h"
#include "datafolder/takeover/take_over_check.h"
#include "ledger/sealed_files.h"
#include "os/posix_files.h"

namespace grapevine::datafolder {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

Result<std::vector<std::string>> ListIfPresent(base::FileSystem& files, const std::string& folder) {
  auto names = files.List(folder);
  return !names && names.error().code == ErrorCode::kNotFound ? std::vector<std::string>() : names;
}

// Lists also the channels that are paused or left, but none that is being unjoined.
Result<std::vector<std::string>> ListChannelsToBackUp(base::FileSystem& files, const std::string& data_folder) {
  GRAPEVINE_ASSIGN(auto&& removed, ListIfPresent(files, data_folder + "/grapevine/removed_channels"));
  auto names = files.List(ChainsFolder(data_folder));
  if (!names) return names;
  std::erase_if(*names,
                [&](const auto& name) { return !IsChannelName(name) || std::ranges::count(removed, name) > 0; });
  return names;
}

bool IsLedgerNote(std::string_view name) {
  if (name == "bootstrappingSnapshot.info" || name == "__preResetHeight") return true;
  return name.starts_with("grapevine_") && !name.starts_with(ledger::kAsidePrefix) && !name.contains('.') &&
         name != "grapevine_converting" && name != "grapevine_repairing" && name != committer::kTrustedBlocksNote &&
         name != committer::kShownLimitNote;
}

bool IsPeerNote(std::string_view name) {
  return name == "incarnation" || name == "members" || name == "announced" || name == kRestoredNote;
}

// Copies the small files of a folder, which the peer replaces whole or removes.
Result<void> BackUpNotes(BackupDraft& draft, const std::string& path, bool (*is_wanted)(std::string_view)) {
  const std::string folder = draft.order().data_folder + "/" + path;
  GRAPEVINE_ASSIGN(const auto& names, ListIfPresent(draft.files(), folder));
  for (const std::string& name : names) {
    if (std::error_code error; !is_wanted(name) || fs::is_directory(folder + "/" + name, error)) continue;
    const auto file = draft.files().OpenForRead(folder + "/" + name);
    if (!file && file.error().code == ErrorCode::kNotFound) continue;
    GRAPEVINE_ASSIGN(const auto& size, file ? (*file)->Size() : std::unexpected(file.error()));
    GRAPEVINE_TRY(draft.Put(path + "/" + name, **file, size));
  }
  return {};
}

Result<void> BackUpJoinSnapshot(BackupDraft& draft, const std::string& channel) {
  const std::string path = SnapshotFolderOf(LedgerPathOf(channel));
  const std::string folder = draft.order().data_folder + "/" + path;
  GRAPEVINE_ASSIGN(const auto& names, ListIfPresent(draft.files(), folder));
  if (names.empty()) {
    const BackupContents& kept = draft.previous().contents();
    // A ledger that was joined again from an earlier block needs none.
    const bool is_lost = kept.channels.contains(channel) && !BackupPathsWith(kept, path + "/").empty() &&
                         draft.next().channels[channel].first_block >= kept.channels.at(channel).first_block;
    return is_lost ? draft.Lose("the snapshot of channel " + channel) : Result<void>();
  }
  GRAPEVINE_ASSIGN(auto&& info, committer::ReadSnapshotInfo({.files = &draft.files(), .folder = folder}));
  info.files.insert({{committer::kSignableFile, ""}, {committer::kAdditionalFile, ""}});
  for (const auto& [name, hash] : info.files) {
    GRAPEVINE_TRY(draft.Copy(path + "/" + name, folder + "/" + name, hash));
  }
  return {};
}

// A package's name is LABEL.HASH.tar.gz. Keeping one that the peer has lost does no harm.
Result<void> BackUpPackages(BackupDraft& draft) {
  const BackupOrder& order = draft.order();
  const std::string path = "lifecycle/chaincodes/";
  if (!order.accepts_loss) {
    for (const std::string& kept : BackupPathsWith(draft.previous().contents(), path)) draft.Keep(kept);
  }
  const std::string folder = ChaincodeFolder(order.data_folder, order.shared_folder, "lifecycle") + "/chaincodes/";
  GRAPEVINE_ASSIGN(const auto& names, ListIfPresent(draft.files(), folder));
  for (const std::string& name : names) {
    const std::string hash = fs::path(name).stem().stem().extension();
    if (!name.ends_with(".tar.gz") || hash.size() != 1 + 2 * crypto::Digest::kSize) continue;
    GRAPEVINE_TRY(draft.Copy(path + name, folder + name, hash.substr(1)));
  }
  return {};
}

// The notes and the ends of the chains are read before the private store. So the store has all that the notes promise,
// and the private data of these blocks, committed or not.
Result<void> FillBackupDraft(BackupDraft& draft) {
  const std::string& source = draft.order().data_folder;
  GRAPEVINE_ASSIGN(const auto& channels, ListChannelsToBackUp(draft.files(), source));
  auto done = BackUpNotes(draft, "grapevine", IsPeerNote);
  for (const char* const name : {"snapshot_requests", "removed_channels", "left_out_channels"}) {
    if (done) done = BackUpNotes(draft, std::string("grapevine/") + name, IsChannelName);
  }
  for (const auto& [channel, kept] : draft.previous().contents().channels) {
    if (done && std::ranges::count(channels, channel) == 0)
      done = draft.Lose("channel " + channel, /*may_return=*/true);
  }
  std::map<std::string, ChainPlace> ends;
  for (const std::string& channel : channels) {
    if (done) done = BackUpNotes(draft, LedgerPathOf(channel), IsLedgerNote);
    if (!done) return done;
    GRAPEVINE_ASSIGN(ends[channel], FindChainPlace(draft.files(), source + "/" + LedgerPathOf(channel)));
    done = AddBackupChannel(draft, channel);
  }
  if (done) done = BackUpPrivateStore(draft);
  for (const auto& [channel, end] : ends) {
    if (done) done = BackUpBlocks(draft, channel, end);
    if (done) done = BackUpJoinSnapshot(draft, channel);
  }
  if (done) done = BackUpPackages(draft);
  if (!done) return done;
  GRAPEVINE_ASSIGN(const auto& remaining, ListChannelsToBackUp(draft.files(), source));
  if (std::ranges::includes(remaining, channels)) return {};
  return Fail(ErrorCode::kUnavailable, "a channel was unjoined during the backup: try again");
}

// A scheduled backup may go on after the Fabric peer has taken the folder back.
void WarnOfFabricsBlocks(BackupDraft& draft) {
  if (draft.order().shared_folder.empty()) return;
  const std::string chains = ChainsFolder(draft.order().shared_folder);
  const auto& channels = draft.next().channels;
  for (const std::string& name : draft.files().List(chains).value_or(std::vector<std::string>())) {
    const std::uint64_t height = HeightOfFabricBlocks(draft.files(), chains + "/" + name);
    if (height <= (channels.contains(name) ? channels.at(name).height : 0)) continue;
    draft.report().warnings.push_back(
        fmt::format("channel {}: the Fabric peer has height {}, and the backup lacks what Grapevine has not taken over",
                    name, height));
  }
}

std::unexpected<base::Error> WithBackupRemedy(base::Error error) {
  if (IsFullDisk(error)) error.message += ". Make room on that volume, or name another folder";
  if (error.code == ErrorCode::kCorrupt) {
    error.message +=
        ". Repeat the backup when the peer has repaired this: it checks its private store at a start, and a block when "
        "`grapevine channel fetch` reads it. If the peer finds nothing, check the backup with --verify";
  }
  return std::unexpected(std::move(error));
}

// The genesis block has no signatures. After a snapshot, the first configuration block takes its place.
void NoteUncheckedSignatures(const std::string& channel, const ledger::ChainReport& chain, BackupReport& report) {
  if (chain.first_block == 0 || chain.verified_signatures == chain.blocks) return;
  report.unchecked.push_back(
      fmt::format("channel {}: the orderers' signatures of blocks {} to {}, which no configuration block precedes",
                  channel, chain.first_block, chain.height - chain.verified_signatures - 1));
}

}  // namespace

Result<void> CheckBackupOrder(const BackupOrder& order) {
  std::error_code error;
  if (!fs::is_directory(ChainsFolder(order.data_folder), error) ||
      !fs::is_directory(order.data_folder + "/grapevine/.", error)) {
    return Fail(
        ErrorCode::kInvalid,
        "cannot read a Grapevine peer's data in '{}' ({}): run this command where the peer runs, as its user or "
        "as root",
        order.data_folder, error.message());
  }
  runtime::PosixFileSystem files;
  const fs::path target = fs::weakly_canonical(fs::absolute(order.target, error), error);
  for (fs::path above = target; above.has_relative_path(); above = above.parent_path()) {
    for (const std::string& own : {order.shared_folder, order.data_folder, order.data_folder + "/ledgersData",
                                   ChainsFolder(order.data_folder)}) {
      if (!fs::equivalent(above, own, error)) continue;
      return Fail(ErrorCode::kInvalid, "'{}' lies within the data folder '{}': name a folder on another volume",
                  order.target, own);
    }
    if (above != target && above / "" != target && BackupFolder::IsRoot(files, above)) {
      return Fail(ErrorCode::kInvalid, "'{}' lies within the backup '{}': name a folder outside it", order.target,
                  above.string());
    }
  }
  return RefuseMixedBackup(files, order.data_folder);
}

Result<BackupReport> MakeBackup(base::FileSystem& files, const BackupOrder& order) {
  GRAPEVINE_TRY(CheckBackupOrder(order));
  auto folder = BackupFolder::OpenOrMake(files, order.target, !order.shared_folder.empty());
  if (!folder) return IsFullDisk(folder.error()) ? WithBackupRemedy(folder.error()) : std::unexpected(folder.error());
  if (const std::string& peer = folder->contents().peer; !peer.empty() && peer != order.peer) {
    return Fail(ErrorCode::kInvalid, "'{}' holds the backup of {}, and this is {}: name another folder", order.target,
                peer, order.peer);
  }
  BackupDraft draft(files, order, *folder);
  draft.next().peer = order.peer;
  draft.next().began = fmt::format("{:%FT%TZ}", fmt::gmtime(std::time(nullptr)));
  draft.next().is_shared = folder->contents().is_shared;
  auto done = folder->KeepOthersOut(order.data_folder + "/grapevine");
  if (done) done = folder->Begin();
  if (done) done = FillBackupDraft(draft);
  if (done) done = folder->Commit(draft.next());
  const auto settled = folder->Settle();
  if (!done || !settled) return WithBackupRemedy((done ? settled : done).error());
  for (const auto& [name, channel] : draft.next().channels) {
    if (channel.gathered == 0 && draft.next().files.contains(LedgerPathOf(name) + "/grapevine_private_data")) {
      draft.report().warnings.push_back(
          fmt::format("channel {}: the peer once had private data, but has none now", name));
    }
    if (channel.gathered <= channel.height) continue;
    draft.report().warnings.push_back(fmt::format("channel {}: the peer once had height {}, but its files end at {}",
                                                  name, channel.gathered, channel.height));
  }
  WarnOfFabricsBlocks(draft);
  return std::move(draft.report());
}

Result<BackupReport> VerifyBackup(base::FileSystem& files, const std::string& folder, const BackupProgress& progress) {
  GRAPEVINE_ASSIGN(const auto& backup, BackupFolder::Open(files, folder));
  BackupReport report{.contents = backup.contents()};
  std::vector<std::string> problems;
  std::uint64_t bytes = 0;
  for (const auto& [path, listed] : backup.contents().files) {
    progress(path, bytes);
    GRAPEVINE_ASSIGN(const auto& is_sound, IsAsListed(files, backup.Path(path), listed));
    if (!is_sound) problems.push_back(backup.Path(path));
    bytes += listed.size;
  }
  for (const auto& [name, channel] : backup.contents().channels) {
    if (!problems.empty() || channel.height == 0) continue;
    progress(LedgerPathOf(name), bytes);
    const std::string blocks = backup.Path(LedgerPathOf(name));
    GRAPEVINE_ASSIGN(const auto& chain, committer::VerifyStoredChain(files, blocks, SnapshotFolderOf(blocks)));
    if (chain.has_refused_update) {
      return Fail(ErrorCode::kDenied,
                  "channel {}: {}; the peer has stored this block, so keep the backup (docs/operate/recovery.md)", name,
                  chain.problems.front().message);
    }
    for (const ledger::ChainProblem& problem : chain.problems)
      problems.push_back(problem.file + ": " + problem.message);
    NoteUncheckedSignatures(name, chain, report);
  }
  if (problems.empty()) {
    GRAPEVINE_TRY(InspectPrivateBackup(backup, report));
    return report;
  }
  return Fail(ErrorCode::kCorrupt,
              "these files are damaged or missing; move them out of the backup, and back up again:\n  {}",
              fmt::join(problems, "\n  "));
}

}  // namespace grapevine::datafolder
