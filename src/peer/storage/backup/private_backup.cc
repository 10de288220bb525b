#include "storage/backup/private_backup.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "database/rocksdb_checkpoint.h"
#include "privatedata/committed_store.h"
#include "privatedata/imported_sets.h"
#include "privatedata/set_keys.h"
#include "privatedata/transient_store.h"
#include "state/state_keys.h"

namespace grapevine::runtime {

using base::Result;

namespace {

constexpr const char* kPrivateStorePath = "grapevine/private_data/";
constexpr std::size_t kComparedSetsAtOnce = 1000;

using LostSet = Result<std::optional<privatedata::SetPlace>>;

Result<RocksDbCopy> CopyPrivateStore(BackupDraft& draft) {
  auto checkpoint = TakeRocksDbCheckpoint(draft.files(), draft.order().data_folder + "/" + kPrivateStorePath);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  std::map<std::string, std::string> paths;
  for (auto& [name, original] : checkpoint->files) {
    const auto put = draft.Put(kPrivateStorePath + name, *original.file, original.size, original.stamp);
    if (!put) return std::unexpected(put.error());
    original.file.reset();  // The peer may have deleted it for a purge.
    paths[name] = draft.Find(kPrivateStorePath + name);
  }
  auto copy = OpenRocksDbCopy(paths, checkpoint->synced);
  if (!copy) return copy;
  const auto& kept = draft.previous().contents().files;
  for (const auto& [name, place] : paths) {
    if (!name.ends_with(".sst")) continue;
    const std::string path = kPrivateStorePath + name;
    if (!copy->tables.contains(name)) {
      draft.next().files.erase(path);
    } else if (!kept.contains(path) || kept.at(path).hash != draft.next().files[path].hash) {
      if (const auto checked = CheckRocksDbTable(place); !checked) return std::unexpected(checked.error());
    }
  }
  return copy;
}

Result<RocksDbCopy> OpenPreviousStore(const BackupFolder& folder) {
  std::map<std::string, std::string> paths;
  for (const std::string& path : BackupPathsWith(folder.contents(), kPrivateStorePath)) {
    paths[path.substr(path.rfind('/') + 1)] = folder.Path(path);
  }
  return OpenRocksDbCopy(paths, 0);
}

// Looks among the sets that the peer knows to be missing. The backup may have one as committed, imported or
// uncommitted.
LostSet FindMissedSet(base::KeyValueIndex& before, base::KeyValueIndex& now, const std::string& channel) {
  const privatedata::CommittedReader committed(before, channel);
  for (std::optional<privatedata::SetPlace> after;;) {
    const auto missing = privatedata::CommittedReader(now, channel).ListMissing(after, kComparedSetsAtOnce);
    if (!missing) return std::unexpected(missing.error());
    if (missing->empty()) return std::nullopt;
    for (const auto& [place, record] : *missing) {
      const auto standing = committed.StandingOf(place);
      if (!standing) return std::unexpected(standing.error());
      const auto imported = privatedata::ImportedSets(before, channel).Read(place.block);
      if (!imported) return std::unexpected(imported.error());
      if (*standing == privatedata::Standing::kHeld ||
          (*standing == privatedata::Standing::kUnknown && imported->contains(place)))
        return place;
      const privatedata::SetName name{record.tx_id, place.chaincode, place.collection};
      const auto had = privatedata::TransientReader(before, channel).Find(name, record.hash);
      if (!had) return std::unexpected(had.error());
      if (had->empty()) continue;
      const auto has = privatedata::TransientReader(now, channel).Find(name, record.hash);
      if (!has) return std::unexpected(has.error());
      if (has->empty()) return place;
    }
    after = missing->back().first;
  }
}

// Returns the backup's sets that have expired at this height.
Result<std::set<privatedata::SetPlace>> ListExpiredSets(const base::KeyValueIndex& before, const std::string& channel,
                                                        std::uint64_t height) {
  const std::string prefix = channel + '\0' + privatedata::kExpiryKind;
  std::set<privatedata::SetPlace> expired;
  const auto scanned = before.Scan(prefix, [&](base::ByteView key, base::ByteView) {
    key.remove_prefix(prefix.size());
    if (state::TakeNumber(key).value_or(height) >= height) return false;
    if (auto place = privatedata::TakePlace(key)) expired.insert(std::move(*place));
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return expired;
}

// Looks in blocks for which the peer has not found out yet what is missing.
LostSet FindUnnoticedLoss(const privatedata::CommittedReader& before, const privatedata::CommittedReader& now,
                          std::uint64_t first, std::uint64_t end, const std::set<privatedata::SetPlace>& expired = {}) {
  LostSet lost;
  const auto scanned = before.ForEachHeld(first, end, [&](const privatedata::SetPlace& place, base::ByteView) {
    if (expired.contains(place)) return true;
    const auto standing = now.StandingOf(place);
    if (standing == privatedata::Standing::kHeld) return true;
    lost = standing ? LostSet(place) : std::unexpected(standing.error());
    return false;
  });
  return scanned ? lost : std::unexpected(scanned.error());
}

// `previous` is opened when it is first needed, which it is not while the peer's store is complete.
Result<void> ComparePrivateData(BackupDraft& draft, const std::string& channel, base::KeyValueIndex& index,
                                std::optional<Result<RocksDbCopy>>& previous) {
  privatedata::CommittedStore store(index, channel);
  if (auto loaded = store.Load(); !loaded) return loaded;
  const auto damage = store.DamageMark();
  if (!damage) return std::unexpected(damage.error());
  const privatedata::GatherProgress progress = store.progress().value_or(privatedata::GatherProgress());
  draft.next().channels[channel].gathered = progress.next;
  std::uint64_t missing = 0;
  for (const auto& [collection, use] : store.uses()) missing += use.missing;
  if (missing > 0) {
    draft.report().warnings.push_back(
        fmt::format("channel {}: the peer lacks {} private sets, and so does the backup", channel, missing));
  }
  const auto& channels = draft.previous().contents().channels;
  if (!channels.contains(channel)) return {};
  const std::uint64_t known = *damage == progress.damage ? progress.next : 0;
  if (missing == 0 && known >= channels.at(channel).gathered && progress.older >= progress.older_end) return {};

  if (!previous) previous = OpenPreviousStore(draft.previous());
  if (!*previous) {
    return draft.Lose(fmt::format("an unreadable store ({}), perhaps with private data of channel {}",
                                  previous->error().message, channel));
  }
  const privatedata::CommittedReader before(*(*previous)->index, channel);
  LostSet lost = FindMissedSet(*(*previous)->index, index, channel);
  if (lost && !*lost && progress.older < progress.older_end) {
    // A set with renewed values outlives its expiry, so during a recovery its absence may be a loss.
    const auto expired = ListExpiredSets(*(*previous)->index, channel, progress.lost_to > 0 ? 0 : known);
    if (!expired) return std::unexpected(expired.error());
    lost = FindUnnoticedLoss(before, store, progress.older, progress.older_end, *expired);
  }
  if (lost && !*lost) lost = FindUnnoticedLoss(before, store, known, UINT64_MAX);
  if (!lost) return std::unexpected(lost.error());
  if (!*lost) return {};
  return draft.Lose(fmt::format("private data of collection {} in block {} of channel {}", (*lost)->collection,
                                (*lost)->block, channel));
}

}  // namespace

Result<void> BackUpPrivateStore(BackupDraft& draft) {
  const auto copy = CopyPrivateStore(draft);
  if (!copy) return base::Wrap(copy.error(), "cannot copy the private store");
  if (BackupPathsWith(draft.next(), kPrivateStorePath).empty()) {
    const bool had_one = !BackupPathsWith(draft.previous().contents(), kPrivateStorePath).empty();
    return had_one ? draft.Lose("private data") : Result<void>();
  }
  std::optional<Result<RocksDbCopy>> previous;
  for (const auto& [channel, listed] : draft.next().channels) {
    if (auto compared = ComparePrivateData(draft, channel, *copy->index, previous); !compared) return compared;
  }
  return {};
}

}  // namespace grapevine::runtime
