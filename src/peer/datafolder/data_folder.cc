#include "datafolder/data_folder.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/result.h"
#include "channel/former_channels.h"
#include "committer/commit_hash_log.h"
#include "committer/new_ledger_note.h"
#include "committer/rebuild_check.h"
#include "committer/snapshot_files.h"
#include "committer/snapshot_reader.h"
#include "committer/trusted_blocks.h"
#include "database/leveldb_index.h"
#include "datafolder/backup/restore.h"
#include "datafolder/data_folder_check.h"
#include "datafolder/snapshot_ledger.h"
#include "ledger/channel_name.h"
#include "membership/stored_members.h"
#include "os/remove_folder.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/earlier_sets.h"

namespace grapevine::datafolder {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// These marks are files in the folder of a channel's blocks.
constexpr const char* kLeftMark = "grapevine_left";
constexpr const char* kLeftText =
    "The peer has left this channel on request. Its blocks stay; joining the channel again goes on with them.\n";
constexpr const char* kIncarnationFile = "incarnation";
constexpr std::size_t kMaxIncarnationBytes = 32;
constexpr const char* kMembersFile = "members";
constexpr const char* kAnnouncedFile = "announced";
// This file is in the folder of the world states; no channel has such a name.
constexpr const char* kRulesFile = "judged_by";
constexpr const char* kStaleEnd = "_stale";
constexpr std::size_t kMaxRulesBytes = 100;
constexpr std::size_t kMaxDeletions = 10'000;  // index entries deleted at a time

// Keeps a channel's private data away from another network with the same channel name.
// Fails with kInvalid if `private_data` remembers transactions from before the snapshot, and the snapshot has none of
// them. Also returns the errors of reading the snapshot. It blocks on the disk; any thread may call it.
base::Result<void> RefuseForeignSnapshot(const committer::SnapshotSource& snapshot, base::KeyValueIndex& private_data) {
  GRAPEVINE_ASSIGN(const auto& info, committer::ReadSnapshotInfo(snapshot));
  // The snapshot may be that of sets which an earlier mistake has hidden.
  if (privatestore::EarlierSets(private_data, info.channel).FindBlock(0).value_or(std::nullopt)) return {};
  // An unreadable store does not prevent the join, which destroys nothing.
  const auto samples = privatestore::CommittedReader(private_data, info.channel).ListSamples(info.last_block + 1);
  if (!samples || samples->empty()) return {};
  GRAPEVINE_ASSIGN(
      auto&& ids, committer::SnapshotFileReader::Open(snapshot, std::string(committer::kTransactionIdsPair) + ".data"));
  for (auto more = ids.HasMore(); !more || *more; more = ids.HasMore()) {
    if (!more) return std::unexpected(more.error());
    GRAPEVINE_ASSIGN(const auto& id, ids.ReadBytes());
    if (std::ranges::count(*samples, id) > 0) return {};
  }
  return base::Fail(base::ErrorCode::kInvalid,
                    "the peer has private data of this channel from another network than the snapshot's: use the "
                    "right snapshot, or stop the peer and delete that data with `grapevine node unjoin -c {}`",
                    info.channel);
}

Result<bool> Contains(base::FileSystem& files, const std::string& folder, std::string_view name) {
  const auto names = files.List(folder);
  if (!names && names.error().code == ErrorCode::kNotFound) return false;
  if (!names) return std::unexpected(names.error());
  return std::ranges::binary_search(*names, name);
}

std::function<void(const base::Error&)> ReporterOf(ReportStoreError report, StoreKind store, std::string channel = {}) {
  if (!report) return nullptr;
  return [report = std::move(report), store, channel = std::move(channel)](const base::Error& error) {
    report({store, channel, error});
  };
}

}  // namespace

bool IsChannelName(std::string_view name) { return ledger::CheckChannelName(name).has_value(); }

Result<std::unique_ptr<DataFolder>> DataFolder::Open(base::FileSystem& files, const std::string& folder) {
  if (folder.empty()) return Fail(ErrorCode::kInvalid, "peer.fileSystemPath is not set: name a folder for the ledgers");
  auto data = std::unique_ptr<DataFolder>(new DataFolder(files, folder));
  GRAPEVINE_TRY(data->Prepare());
  return data;
}

Result<void> DataFolder::Prepare() {
  GRAPEVINE_TRY(RefuseMixedBackup(files_, folder_));
  if (const auto obstacle = FindFabricLedgers(files_, folder_)) {
    return Fail(ErrorCode::kInvalid, "peer.fileSystemPath '{}': {}; {}", folder_, obstacle->rule, obstacle->remedy);
  }
  for (const std::string& needed : {own_folder(), chains_folder()}) {
    GRAPEVINE_TRY(files_.MakeFolder(needed));
  }
  std::error_code error;
  fs::permissions(own_folder(), fs::perms::owner_all, error);
  if (error) {
    return Fail(ErrorCode::kIo, "cannot keep others out of the folder '{}': {}", own_folder(), error.message());
  }
  auto lock = files_.LockFolder(own_folder());
  if (!lock && lock.error().code == ErrorCode::kUnavailable) {
    return Fail(ErrorCode::kUnavailable,
                "'{}' is in use by another process: stop the peer that runs there, or name another folder in "
                "peer.fileSystemPath",
                folder_);
  }
  if (!lock) return std::unexpected(lock.error());
  lock_ = std::move(*lock);
  GRAPEVINE_TRY(RestoreBackup(files_, folder_));
  GRAPEVINE_TRY(RemoveDrafts());
  MoveStates();
  GRAPEVINE_ASSIGN(auto&& index, runtime::LevelDbIndex::Open(folder_ + "/ledgersData/chains/index"));
  discarded_index_ = index->discarded();
  index_ = std::move(index);
  return FinishRemovals();
}

void DataFolder::ReportErrorsTo(ReportStoreError report) {
  report_ = std::move(report);
  index_->ReportErrorsTo(ReporterOf(report_, StoreKind::kBlockIndex));
  private_data_->ReportErrorsTo(ReporterOf(report_, StoreKind::kPrivateData));
}

// Earlier releases had the world states elsewhere. What cannot be moved, a mounted folder for one, is built anew from
// the blocks, and removed at the next start.
void DataFolder::MoveStates() {
  const auto is_old = Contains(files_, own_folder(), "state");
  if (!is_old || !*is_old) return;
  std::error_code error;
  if (fs::exists(states_folder(), error)) {
    fs::remove_all(own_folder() + "/state", error);
  } else {
    static_cast<void>(files_.Rename(own_folder() + "/state", states_folder()));
  }
}

// What a crash has left of joining by a snapshot.
Result<void> DataFolder::RemoveDrafts() {
  GRAPEVINE_ASSIGN(const auto& names, files_.List(chains_folder()));
  for (const std::string& name : names) {
    if (!name.ends_with(runtime::kDraftEnd)) continue;
    if (const auto removed = runtime::RemoveFolder(LedgerFolder(name)); !removed) LeaveOver(removed.error());
  }
  return {};
}

void DataFolder::LeaveOver(const base::Error& error) {
  leftovers_.push_back(error.message + "; nothing needs it any more: remove it by hand");
}

std::string DataFolder::LedgerFolder(const std::string& channel) const { return chains_folder() + "/" + channel; }

Result<std::vector<std::string>> DataFolder::Ledgers() const {
  auto names = files_.List(chains_folder());
  if (names) std::erase_if(*names, [](const std::string& name) { return !IsChannelName(name); });
  return names;
}

Result<std::vector<std::string>> DataFolder::Channels() const {
  auto names = Ledgers();
  if (!names) return names;
  // What cannot be read is a channel too: opening its ledger tells why.
  std::erase_if(*names, [this](const std::string& name) {
    return Contains(files_, LedgerFolder(name), kLeftMark).value_or(false) || IsPaused(name);
  });
  return names;
}

bool DataFolder::HasLedger(const std::string& channel) const { return LedgerExists(channel).value_or(false); }

Result<bool> DataFolder::LedgerExists(const std::string& channel) const {
  return Contains(files_, chains_folder(), channel);
}

Result<std::unique_ptr<ledger::Ledger>> DataFolder::OpenLedger(base::Environment environment,
                                                               const std::string& channel, ledger::ChainStart start) {
  GRAPEVINE_ASSIGN(auto&& opened, OpenLedger(channel, std::move(start)));
  return std::make_unique<ledger::Ledger>(std::move(environment), std::move(opened));
}

Result<ledger::OpenedLedger> DataFolder::OpenLedger(const std::string& channel, ledger::ChainStart start,
                                                    const ledger::StopAsked& stop_asked) {
  if (!IsChannelName(channel)) {
    return Fail(
        ErrorCode::kInvalid,
        "'{}' is not a name of a channel: a lower-case letter first, then such letters, digits, dots and dashes",
        channel);
  }
  if (auto removed = FinishRemoval(channel); !removed) {
    return base::Wrap(removed.error(), "the channel was unjoined, but is not deleted yet");
  }
  GRAPEVINE_ASSIGN(const auto& exists, LedgerExists(channel));
  if (!exists) {
    GRAPEVINE_TRY(ClearPlace(channel));
  }
  auto opened = ledger::OpenLedger(files_, *index_,
                                   {.folder = LedgerFolder(channel),
                                    .channel = channel,
                                    .limits = {},
                                    .start = std::move(start),
                                    .keeps_damaged_blocks = true},
                                   stop_asked);
  if (!opened && opened.error().code == ErrorCode::kCorrupt && !is_index_damaged()) {
    if (const auto last = block_index(channel).RebuiltTo().value_or(std::nullopt)) {
      return base::Wrap(opened.error(),
                        "the index cannot be rebuilt beyond block {1} (to fetch the later blocks again, stop the peer "
                        "and run `grapevine node rollback -c {0} -b {1}`)",
                        channel, *last);
    }
  }
  if (!opened) return opened;
  GRAPEVINE_TRY(DistrustReplacedBlocks(*opened->store));
  return opened;
}

// The blocks that take the place of lost ones come from the network, with any codes in them.
Result<void> DataFolder::DistrustReplacedBlocks(const ledger::BlockStore& store) {
  GRAPEVINE_ASSIGN(const auto& height, committer::ReadTrustedHeight(store.reader()));
  const std::string folder = LedgerFolder(store.channel());
  if (height > 0) {
    // A full disk must not prevent the start. The scrub and each repair try again.
    static_cast<void>(committer::RenewTrustedBlocks(store.reader()));
    return {};
  }
  for (const char* note : {committer::kTrustedCodesNote, committer::kTrustedBlocksNote}) {
    GRAPEVINE_ASSIGN(const auto& is_there, Contains(files_, folder, note));
    GRAPEVINE_TRY(is_there ? RemoveIfThere(folder, note) : Result<void>());
  }
  return {};
}

// Makes way for a new ledger. An unfinished take-over cannot go on without its part of the index.
Result<void> DataFolder::ClearPlace(const std::string& channel) {
  const auto names = files_.List(LedgerFolder(channel));
  if (!names && names.error().code != ErrorCode::kNotFound) return std::unexpected(names.error());
  if (names && !names->empty()) return Fail(ErrorCode::kInvalid, "'{}' exists already", LedgerFolder(channel));
  GRAPEVINE_TRY(runtime::RemoveFolder(ImportFolder(channel)));
  return ForgetIndex(channel);
}

Result<void> DataFolder::BeginImport(const std::string& channel) {
  auto done = FinishRemoval(channel);
  if (done) done = ClearPlace(channel);
  return done ? files_.MakeFolder(ImportFolder(channel)) : done;
}

Result<ledger::OpenedLedger> DataFolder::OpenImport(const std::string& channel, const ledger::StopAsked& stop_asked) {
  return ledger::OpenLedger(
      files_, *index_, {.folder = ImportFolder(channel), .channel = channel, .limits = {}, .start = {}}, stop_asked);
}

LevelDbStateFolder DataFolder::ImportState(const std::string& channel) {
  return {files_, states_folder(), channel, SnapshotFolderOf(ImportFolder(channel))};
}

std::optional<committer::SnapshotSource> DataFolder::FindSnapshot(const std::string& channel) const {
  return LevelDbStateFolder::FindSnapshot(files_, SnapshotFolderOf(LedgerFolder(channel)));
}

// A ledger that was joined by a later configuration block has no snapshot either, but gets no world state.
Result<std::optional<committer::SnapshotSource>> DataFolder::FindNeededSnapshot(const std::string& channel) const {
  if (auto snapshot = FindSnapshot(channel)) return snapshot;
  GRAPEVINE_ASSIGN(const auto& start, ledger::ReadChainStart(files_, LedgerFolder(channel)));
  if (start.first_block == 0) return std::nullopt;
  const std::string state_path = states_folder() + "/" + channel;
  const auto state_files = files_.List(state_path);
  if (!state_files && state_files.error().code != ErrorCode::kNotFound) return std::unexpected(state_files.error());
  if (!state_files) return std::nullopt;
  return Fail(ErrorCode::kCorrupt,
              "'{}' is missing: restore it from a backup or from the original, or rejoin the channel by a new "
              "snapshot; if the channel was joined without one, remove '{}'",
              SnapshotFolderOf(LedgerFolder(channel)), state_path);
}

Result<void> DataFolder::CheckNeededSnapshot(const std::string& channel) const {
  GRAPEVINE_ASSIGN(const auto& snapshot, FindNeededSnapshot(channel));
  return snapshot ? committer::CheckSnapshot(*snapshot) : Result<void>();
}

Result<void> DataFolder::BeginLedger(const std::string& channel, runtime::FolderDraft& folder) {
  GRAPEVINE_TRY(FinishRemoval(channel));
  if (const auto snapshot = LevelDbStateFolder::FindSnapshot(files_, SnapshotFolderOf(folder.path()))) {
    GRAPEVINE_TRY(RefuseForeignSnapshot(*snapshot, *private_data_));
  }
  GRAPEVINE_TRY(ClearPlace(channel));
  return folder.Finish(LedgerFolder(channel));
}

// The records of how far the index reaches go first, so that it is rebuilt if the deletion is interrupted.
Result<void> DataFolder::ForgetIndex(const std::string& channel) {
  if (ledger::BlockIndex index = block_index(channel); index.FilesInfo().value_or(ledger::BlockFilesInfo())) {
    base::IndexBatch extent;
    index.SetInfo(extent, {});
    for (auto& [key, value] : extent.changes) value.reset();
    GRAPEVINE_TRY(index.Write(extent, true));
  }
  return DeleteKeys(*index_, channel);
}

Result<void> DataFolder::DeleteKeys(base::KeyValueIndex& index, const std::string& channel) {
  const std::string prefix = channel + '\0';
  for (;;) {
    base::IndexBatch batch;
    const auto scanned = index.Scan(prefix, [&](base::ByteView key, base::ByteView) {
      batch.Delete(std::string(key));
      return batch.changes.size() < kMaxDeletions;
    });
    if (!scanned) return scanned;
    if (batch.changes.empty()) return {};
    GRAPEVINE_TRY(index.Write(batch, true));
  }
}

Result<void> DataFolder::MarkLeft(const std::string& channel) {
  const std::lock_guard lock(marking_);
  return ledger::WriteFileOnce(files_, LedgerFolder(channel), kLeftMark, kLeftText);
}

Result<void> DataFolder::UnmarkLeft(const std::string& channel) {
  const std::lock_guard lock(marking_);
  return RemoveIfThere(LedgerFolder(channel), kLeftMark);
}

Result<void> DataFolder::RemoveIfThere(const std::string& folder, const std::string& name) {
  auto removed = files_.Remove(folder + "/" + name);
  if (!removed && removed.error().code == ErrorCode::kNotFound) return {};
  return removed ? files_.SyncFolder(folder) : removed;
}

Result<void> DataFolder::UseRules(const std::string& name) {
  if (!name.empty()) {
    auto file = files_.OpenForRead(states_folder() + "/" + kRulesFile);
    if (!file && file.error().code != ErrorCode::kNotFound) return std::unexpected(file.error());
    GRAPEVINE_ASSIGN(const auto& rules, file ? (*file)->ReadAt(0, kMaxRulesBytes) : Result<std::string>());
    if (rules == name + "\n") return {};
    GRAPEVINE_TRY(rules.empty() ? Result<void>() : ForgetHashesOfOtherRules());
  }
  GRAPEVINE_TRY(RemoveStates());
  if (name.empty()) return {};
  GRAPEVINE_TRY(files_.MakeFolder(states_folder()));
  return ledger::WriteFileOnce(files_, states_folder(), kRulesFile, name + "\n");
}

// An operator who changes the rules asks for their results. A restore keeps its hashes until the channel serves,
// because the change may only correct the setting with which the restore began. A state that stays supplies them again.
Result<void> DataFolder::ForgetHashesOfOtherRules() {
  GRAPEVINE_ASSIGN(const auto& channels, Ledgers());
  for (const std::string& channel : channels) {
    const std::string folder = LedgerFolder(channel);
    if (!files_.OpenForRead(folder + "/" + committer::kCommitHashesFile)) continue;
    const auto note = files_.OpenForRead(folder + "/" + committer::kNewLedgerNote);
    if (note && (*note)->ReadAt(0, 1) == committer::kRestoredLedger) continue;
    GRAPEVINE_TRY(RemoveIfThere(folder, committer::kCommitHashesFile));
  }
  return {};
}

// The folder itself may be a mount point. A state that cannot be deleted gets a name that no channel has.
Result<void> DataFolder::RemoveStates() {
  const auto names = files_.List(states_folder());
  if (!names) return names.error().code == ErrorCode::kNotFound ? Result<void>() : std::unexpected(names.error());
  // Blocks can be fetched again, but a snapshot cannot.
  for (const std::string& name : *names) {
    if (const auto sound = CheckNeededSnapshot(name); !sound) {
      return base::Wrap(sound.error(),
                        "the validation settings differ from '{0}/{1}', but the world state '{0}/{2}' could not be "
                        "rebuilt (change them back, or move that folder away)",
                        states_folder(), kRulesFile, name);
    }
  }
  if (std::ranges::binary_search(*names, kRulesFile)) {
    for (const std::string& name : *names) {
      GRAPEVINE_TRY(IsChannelName(name) ? RevisitPrivateData(name) : Result<void>());
    }
    GRAPEVINE_TRY(files_.Remove(states_folder() + "/" + kRulesFile));
  }
  for (const std::string& name : *names) {
    std::string path = states_folder() + "/" + name;
    if (IsChannelName(name)) {
      std::string stale = name + kStaleEnd;
      while (std::ranges::binary_search(*names, stale)) stale += '_';
      stale.insert(0, states_folder() + "/");
      if (files_.Rename(path, stale)) path = stale;
    }
    std::error_code error;
    fs::remove_all(path, error);
    if (!error) continue;
    const auto failed = Fail(ErrorCode::kIo, "cannot remove the folder '{}': {}", path, error.message());
    if (IsChannelName(fs::path(path).filename().string())) return failed;
    LeaveOver(failed.error());
  }
  std::error_code kept;
  fs::remove(states_folder(), kept);
  return {};
}

// Any thread may call it, unlike state().
Result<void> DataFolder::RemoveState(const std::string& channel) {
  return LevelDbStateFolder(files_, states_folder(), channel, SnapshotFolderOf(LedgerFolder(channel))).Remove();
}

committer::StateFolder& DataFolder::state(const std::string& channel) {
  const auto [state, is_new] =
      states_.try_emplace(channel, files_, states_folder(), channel, SnapshotFolderOf(LedgerFolder(channel)));
  if (is_new) state->second.ReportErrorsTo(ReporterOf(report_, StoreKind::kWorldState, channel));
  return state->second;
}

Result<std::uint64_t> DataFolder::ReadIncarnation() const {
  const std::string path = own_folder() + "/" + kIncarnationFile;
  auto file = files_.OpenForRead(path);
  if (!file && file.error().code == ErrorCode::kNotFound) return 0;
  if (!file) return std::unexpected(file.error());
  GRAPEVINE_ASSIGN(const auto& text, (*file)->ReadAt(0, kMaxIncarnationBytes));
  std::uint64_t incarnation = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), incarnation);
  if (error != std::errc() || std::string_view(end, text.data() + text.size()) != "\n") {
    return Fail(ErrorCode::kCorrupt, "'{}' holds no number", path);
  }
  return incarnation;
}

Result<void> DataFolder::WriteIncarnation(std::uint64_t incarnation) {
  const std::scoped_lock lock(incarnation_);
  return ledger::WriteFileOnce(files_, own_folder(), kIncarnationFile, fmt::format("{}\n", incarnation));
}

Result<std::string> DataFolder::ReadHints(const char* name, std::size_t max_bytes) const {
  auto file = files_.OpenForRead(own_folder() + "/" + name);
  if (!file && file.error().code == ErrorCode::kNotFound) return std::string();
  if (!file) return std::unexpected(file.error());
  GRAPEVINE_ASSIGN(const auto& text, (*file)->ReadAt(0, max_bytes));
  return std::string(text.data(), text.size());
}

Result<std::string> DataFolder::ReadAnnounced() const {
  return ReadHints(kAnnouncedFile, channel::FormerChannels::kMaxStoredBytes);
}

Result<void> DataFolder::WriteAnnounced(const std::string& text) {
  const std::scoped_lock lock(incarnation_);
  return ledger::WriteFileOnce(files_, own_folder(), kAnnouncedFile, text);
}

Result<std::string> DataFolder::ReadMembers() const {
  return ReadHints(kMembersFile, membership::kMaxStoredMembersBytes);
}

Result<void> DataFolder::WriteMembers(const std::string& text) {
  const std::scoped_lock lock(incarnation_);
  return ledger::WriteFileOnce(files_, own_folder(), kMembersFile, text);
}

}  // namespace grapevine::datafolder
