#include "privatedata/compaction.h"

#include <algorithm>

#include "privatedata/imported_sets.h"
#include "privatedata/transient_store.h"

namespace grapevine::privatedata {

namespace {

constexpr base::Duration kMinPause = std::chrono::seconds(10);
constexpr int kPausesPerWork = 10;

// What was pushed or imported has left copies, too.
base::Result<void> Compact(base::KeyValueIndex& index, const std::string& channel, const BlockRange& blocks) {
  for (const KeyRange& keys :
       {ContentKeys(channel), ImportedSets(index, channel).KeysOf(blocks), ContentKeys(channel, blocks)}) {
    if (auto compacted = index.Compact(keys.first, keys.second); !compacted) return compacted;
  }
  return {};
}

}  // namespace

void Compaction::Removed(const BlockRange& blocks) {
  garbage_ = BlockRange::Around(garbage_, blocks);
  if (std::exchange(pending_, true)) return;
  step_ = environment_.executor.After(pause_, [this] { Work(); });
}

void Compaction::Work() {
  const BlockRange blocks = *std::exchange(garbage_, std::nullopt);
  step_ = environment_.workers.Run(
      base::WorkKind::kDisk, [index = &index_, channel = channel_, blocks] { return Compact(*index, channel, blocks); },
      [this, blocks, since = environment_.executor.Now()](const base::Result<void>& compacted) {
        pause_ = std::max(kMinPause, kPausesPerWork * (environment_.executor.Now() - since));
        pending_ = false;
        if (!compacted) garbage_ = BlockRange::Around(garbage_, blocks);
        if (garbage_) Removed(*garbage_);
      });
}

}  // namespace grapevine::privatedata
