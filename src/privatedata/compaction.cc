#include "privatedata/compaction.h"

#include <algorithm>

#include "privatedata/imported_sets.h"
#include "privatedata/transient_store.h"

namespace grapevine::privatedata {

namespace {

constexpr base::Duration kMinPause = std::chrono::seconds(10);
constexpr int kPausesPerWork = 10;
// Purged data must not wait for hours in a large store, so a pause is longer than this only if the work was.
constexpr base::Duration kLongPause = std::chrono::minutes(1);

// What was pushed or imported has left copies, too.
base::Result<void> Compact(base::KeyValueIndex& index, const std::string& channel,
                           const std::optional<BlockRange>& blocks, const IndexGarbage& entries) {
  for (const auto& [prefix, keys] : entries.ranges) {
    if (auto compacted = index.Compact(keys.first, keys.second); !compacted) return compacted;
  }
  if (!blocks) return {};
  for (const KeyRange& keys :
       {ContentKeys(channel), ImportedSets(index, channel).KeysOf(*blocks), ContentKeys(channel, *blocks)}) {
    if (auto compacted = index.Compact(keys.first, keys.second); !compacted) return compacted;
  }
  return {};
}

}  // namespace

void Compaction::Removed(const BlockRange& blocks) {
  garbage_ = BlockRange::Around(garbage_, blocks);
  Schedule();
}

void Compaction::RemovedEntries(const IndexGarbage& entries) {
  entries_.Add(entries);
  Schedule();
}

void Compaction::Schedule() {
  if ((!garbage_ && entries_.ranges.empty()) || std::exchange(pending_, true)) return;
  step_ = environment_.executor.After(pause_, [this] { Work(); });
}

void Compaction::Work() {
  const std::optional<BlockRange> blocks = std::exchange(garbage_, std::nullopt);
  const IndexGarbage entries = std::exchange(entries_, {});
  step_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [index = &index_, channel = channel_, blocks, entries] { return Compact(*index, channel, blocks, entries); },
      [this, blocks, entries, since = environment_.executor.Now()](const base::Result<void>& compacted) {
        const base::Duration work = environment_.executor.Now() - since;
        pause_ = std::clamp(kPausesPerWork * work, kMinPause, std::max(kLongPause, work));
        pending_ = false;
        if (!compacted && blocks) garbage_ = BlockRange::Around(garbage_, *blocks);
        if (!compacted) entries_.Add(entries);
        Schedule();
      });
}

}  // namespace grapevine::privatedata
