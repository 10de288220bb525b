#include "privatedata/compaction.h"

#include <algorithm>

#include "privatedata/copied_index.h"
#include "privatedata/earlier_sets.h"
#include "privatedata/imported_sets.h"
#include "privatedata/transient_store.h"

namespace grapevine::privatedata {

namespace {

constexpr base::Duration kMinPause = std::chrono::seconds(10);
// A pass rewrites whole tables, however little was removed. Under steady expiry, short pauses would wear out the disk.
constexpr int kPausesPerWork = 300;
// Each pass erases only one part of a copy, so the next part follows sooner.
constexpr int kPausesPerWorkOnCopy = 10;
// Purged data must not wait for hours in a large store, so a pause is longer than this only if the work was.
constexpr base::Duration kLongPause = std::chrono::minutes(1);
// Compacting one more range costs about as much as rewriting so many bytes between two ranges.
constexpr std::uint64_t kBytesPerCompactedRange = std::uint64_t{32} << 20;
// This gap stands for a store that is smaller than that.
constexpr std::uint64_t kAnyGap = UINT64_MAX;

std::vector<BlockRange> JoinNearRanges(std::vector<BlockRange> ranges, std::uint64_t max_gap) {
  std::ranges::sort(ranges, {}, &BlockRange::first);
  std::vector<BlockRange> joined;
  for (const BlockRange& range : ranges) {
    if (joined.empty() || range.first - std::min(range.first, joined.back().last) > max_gap) joined.push_back(range);
    joined.back().last = std::max(joined.back().last, range.last);
  }
  return joined;
}

std::vector<KeyRange> JoinNearEntries(const base::KeyValueIndex& index, const IndexGarbage& entries) {
  std::vector<KeyRange> joined;
  for (const auto& [first, end] : entries.ranges) {
    if (joined.empty() || index.EstimateBytes(joined.back().second, first) > kBytesPerCompactedRange) {
      joined.emplace_back(first, end);
    }
    joined.back().second = end;
  }
  return joined;
}

// Returns whether a copy of the store has more to erase.
base::Result<bool> Compact(base::KeyValueIndex& index, const std::string& channel,
                           const std::vector<BlockRange>& blocks, const IndexGarbage& entries, bool is_small) {
  const ImportedSets imported(index, channel);
  const EarlierSets earlier(index, channel);
  std::vector<KeyRange> ranges = JoinNearEntries(index, entries);
  if (!blocks.empty()) {  // What was pushed, imported or set aside has left copies, too.
    ranges.push_back(ContentKeys(channel));
    ranges.push_back(imported.KeysOf({blocks.front().first, blocks.back().last}));
    ranges.push_back(earlier.KeysOf({blocks.front().first, blocks.back().last}));
  }
  for (const BlockRange& range : blocks) ranges.push_back(ContentKeys(channel, range));
  // All ranges of a small store lie in the same few tables. The size of waiting sets is not known.
  if (is_small && !ranges.empty() && !imported.FindBlock(0).value_or(0) && !earlier.FindBlock(0).value_or(0)) {
    const KeyRange all(std::ranges::min(ranges).first, std::ranges::max(ranges, {}, &KeyRange::second).second);
    ranges.assign(1, all);
  }
  for (const auto& [first, end] : ranges) {
    if (auto compacted = index.Compact(first, end); !compacted) return std::unexpected(compacted.error());
  }
  auto* const copied = dynamic_cast<CopiedIndex*>(&index);
  return copied != nullptr ? copied->EraseNextPart() : false;
}

}  // namespace

base::Result<void> CompactRemoved(base::KeyValueIndex& index, const std::string& channel,
                                  std::vector<BlockRange> blocks, std::uint64_t max_gap, const IndexGarbage& entries) {
  const auto compacted = Compact(index, channel, JoinNearRanges(std::move(blocks), max_gap), entries, false);
  return compacted ? base::Result<void>() : std::unexpected(compacted.error());
}

Compaction::Compaction(base::Environment environment, base::KeyValueIndex& index, std::string channel)
    : environment_(std::move(environment)),
      index_(index),
      channel_(std::move(channel)),
      copy_has_more_(dynamic_cast<CopiedIndex*>(&index) != nullptr) {
  Schedule();
}

void Compaction::SetSize(std::uint64_t bytes, std::uint64_t blocks) {
  max_gap_ = bytes < kBytesPerCompactedRange ? kAnyGap : blocks / (bytes / kBytesPerCompactedRange);
}

void Compaction::Removed(const BlockRange& blocks) {
  garbage_.push_back(blocks);
  Schedule();
}

void Compaction::RemovedEntries(const IndexGarbage& entries) {
  entries_.Add(entries);
  Schedule();
}

void Compaction::Schedule() {
  if ((is_done() && !copy_has_more_) || std::exchange(pending_, true)) return;
  step_ = environment_.executor.After(pause_, [this] { Work(); });
}

void Compaction::Work() {
  is_compacting_ = !is_done();
  const std::vector<BlockRange> blocks = JoinNearRanges(std::exchange(garbage_, {}), max_gap_);
  const IndexGarbage entries = std::exchange(entries_, {});
  step_ = environment_.workers.Run(
      base::WorkKind::kErase,
      [index = &index_, channel = channel_, blocks, entries, is_small = max_gap_ == kAnyGap] {
        return Compact(*index, channel, blocks, entries, is_small);
      },
      [this, blocks, entries, since = environment_.executor.Now()](const base::Result<bool>& has_more) {
        const base::Duration work = environment_.executor.Now() - since;
        pending_ = false;
        is_compacting_ = false;
        copy_has_more_ = has_more.value_or(true);
        const int pauses = copy_has_more_ ? kPausesPerWorkOnCopy : kPausesPerWork;
        pause_ = std::clamp(pauses * work, kMinPause, std::max(kLongPause, work));
        if (!has_more.has_value()) {
          garbage_.insert(garbage_.end(), blocks.begin(), blocks.end());
          entries_.Add(entries);
        }
        Schedule();
      });
}

}  // namespace grapevine::privatedata
