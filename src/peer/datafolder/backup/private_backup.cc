#include "datafolder/backup/private_backup.h"

#include <map>
#include <string>

#include "base/damage_mark.h"
#include "database/rocksdb_checkpoint.h"
#include "datafolder/backup/private_loss.h"
#include "datafolder/backup/restore.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::datafolder {

using base::Result;

namespace {

constexpr const char* kPrivateStorePath = "grapevine/private_data/";

Result<runtime::RocksDbCopy> CopyPrivateStore(BackupDraft& draft) {
  GRAPEVINE_ASSIGN(auto&& checkpoint,
                   runtime::TakeRocksDbCheckpoint(draft.files(), draft.order().data_folder + "/" + kPrivateStorePath));
  std::map<std::string, std::string> paths;
  for (auto& [name, original] : checkpoint.files) {
    GRAPEVINE_TRY(draft.Put(kPrivateStorePath + name, *original.file, original.size, original.stamp));
    original.file.reset();  // The peer may have deleted it for a purge.
    paths[name] = draft.Find(kPrivateStorePath + name);
  }
  auto copy = runtime::OpenRocksDbCopy(paths, checkpoint.synced);
  if (!copy) return copy;
  const auto& kept = draft.previous().contents().files;
  for (const auto& [name, place] : paths) {
    if (!name.ends_with(".sst")) continue;
    const std::string path = kPrivateStorePath + name;
    if (!copy->tables.contains(name)) {
      draft.next().files.erase(path);
    } else if (!kept.contains(path) || kept.at(path).hash != draft.next().files[path].hash) {
      GRAPEVINE_TRY(runtime::CheckRocksDbTable(place));
    }
  }
  return copy;
}

Result<runtime::RocksDbCopy> OpenStoreOfBackup(const BackupFolder& folder) {
  std::map<std::string, std::string> paths;
  for (const std::string& path : BackupPathsWith(folder.contents(), kPrivateStorePath)) {
    paths[path.substr(path.rfind('/') + 1)] = folder.Path(path);
  }
  return runtime::OpenRocksDbCopy(paths, 0);
}

// Returns whether the peer's store has come from the backup's without damage or a replacement. What it lacks then, the
// peer has deleted on purpose.
Result<bool> ContinuesBackup(BackupDraft& draft, const base::KeyValueIndex& before, const base::KeyValueIndex& now) {
  const auto old_damage = before.Get(base::kDamageMark);
  const auto damage = now.Get(base::kDamageMark);
  if (!old_damage || !damage) return std::unexpected((damage ? old_damage : damage).error());
  const BackupContents& previous = draft.previous().contents();
  const auto is_unchanged = [&](const std::string& path) {
    const auto hash = [&](const auto& files) { return files.contains(path) ? files.at(path).hash : std::string(); };
    return hash(previous.files) == hash(draft.next().files);
  };
  if (*damage != *old_damage || !is_unchanged(std::string(kPrivateStorePath) + "IDENTITY")) return false;
  const std::string path = std::string("grapevine/") + kRestoredNote;
  if (is_unchanged(path)) return true;
  if (!draft.next().files.contains(path)) return false;
  const auto file = draft.files().OpenForRead(draft.Find(path));
  GRAPEVINE_ASSIGN(const auto& note, file ? (*file)->ReadAt(0, SIZE_MAX) : std::unexpected(file.error()));
  return note.starts_with(BackupIdOf(previous));
}

Result<void> ComparePrivateData(BackupDraft& draft, const std::string& channel, base::KeyValueIndex& before,
                                base::KeyValueIndex& now) {
  const auto loss = FindPrivateLoss(before, now, channel);
  if (!loss) return base::Wrap(loss.error(), "cannot compare the private data with the backup's");
  if (loss->lost) {
    return draft.Lose(fmt::format("private data of collection {} in block {} of channel {}", loss->lost->collection,
                                  loss->lost->block, channel),
                      loss->may_return);
  }
  if (loss->doubtful == 0) return {};
  GRAPEVINE_ASSIGN(const auto& is_continued, ContinuesBackup(draft, before, now));
  if (!is_continued) {
    return draft.Lose(
        fmt::format("{} uncommitted, unproved or renewed private sets of channel {} from before a repair or restore",
                    loss->doubtful, channel));
  }
  draft.report().warnings.push_back(fmt::format(
      "channel {}: the peer has discarded {} uncommitted, unproved or expired private sets, and so does the backup",
      channel, loss->doubtful));
  return {};
}

// What a store says of itself.
struct PrivateStoreClaim {
  std::uint64_t gathered = 0;
  std::uint64_t held = 0;
  bool is_complete = false;
};

// Also warns of missing sets.
Result<PrivateStoreClaim> ReadStoreClaim(base::KeyValueIndex& index, const std::string& channel, BackupReport& report) {
  privatestore::CommittedStore store(index, channel);
  GRAPEVINE_TRY(store.Load());
  GRAPEVINE_ASSIGN(const auto& damage, store.DamageMark());
  const privatestore::GatherProgress progress = store.progress().value_or(privatestore::GatherProgress());
  PrivateStoreClaim claim{.gathered = progress.next};
  // The restored ledger must have the marked block, which is ahead of the others in the middle of a job.
  if (!progress.marked_hash.empty()) claim.gathered = std::max(claim.gathered, progress.marked_block + 1);
  std::uint64_t missing = 0;
  for (const auto& [collection, use] : store.uses()) {
    claim.held += use.held;
    missing += use.missing;
  }
  if (missing > 0) {
    report.warnings.push_back(
        fmt::format("channel {}: the peer lacks {} private sets, and so does the backup", channel, missing));
  }
  claim.is_complete = missing == 0 && damage == progress.damage && progress.older >= progress.older_end;
  return claim;
}

Result<void> CheckPrivateChannel(BackupDraft& draft, const std::string& channel,
                                 const Result<runtime::RocksDbCopy>& previous, base::KeyValueIndex& now) {
  GRAPEVINE_ASSIGN(const auto& claim, ReadStoreClaim(now, channel, draft.report()));
  draft.next().channels[channel].gathered = claim.gathered;
  const auto& kept = draft.previous().contents().channels;
  if (!kept.contains(channel)) return {};
  if (previous) return ComparePrivateData(draft, channel, *previous->index, now);
  if (!claim.is_complete || claim.gathered < kept.at(channel).gathered) {
    return draft.Lose(fmt::format("an unreadable store ({}), perhaps with private data of channel {}",
                                  previous.error().message, channel),
                      /*may_return=*/true);
  }
  // A peer that misses nothing may replace the damaged files of its backup.
  draft.report().warnings.push_back(
      fmt::format("channel {}: the private data was not compared with the previous backup, which was unreadable: {}",
                  channel, previous.error().message));
  return {};
}

}  // namespace

Result<void> BackUpPrivateStore(BackupDraft& draft) {
  // The copying appends to the previous backup's log, so that must be read first.
  const auto previous = OpenStoreOfBackup(draft.previous());
  const auto copy = CopyPrivateStore(draft);
  if (!copy) return base::Wrap(copy.error(), "cannot copy the private store");
  if (BackupPathsWith(draft.next(), kPrivateStorePath).empty()) {
    const bool had_one = !BackupPathsWith(draft.previous().contents(), kPrivateStorePath).empty();
    return had_one ? draft.Lose("private data", /*may_return=*/true) : Result<void>();
  }
  for (const auto& [channel, listed] : draft.next().channels) {
    draft.order().progress(kPrivateStorePath, draft.report().copied_bytes);
    GRAPEVINE_TRY(CheckPrivateChannel(draft, channel, previous, *copy->index));
  }
  return {};
}

Result<void> InspectPrivateBackup(const BackupFolder& folder, BackupReport& report) {
  if (BackupPathsWith(folder.contents(), kPrivateStorePath).empty()) return {};
  const auto copy = OpenStoreOfBackup(folder);
  if (!copy) return base::Wrap(copy.error(), "cannot open the backup's private store");
  for (const auto& [channel, listed] : folder.contents().channels) {
    GRAPEVINE_ASSIGN(const auto& claim, ReadStoreClaim(*copy->index, channel, report));
    report.unchecked.push_back(fmt::format(
        "channel {}: whether its {} committed private sets match the blocks, and are all that the peer should have",
        channel, claim.held));
  }
  return {};
}

}  // namespace grapevine::datafolder
