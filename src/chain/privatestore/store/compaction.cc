#include "privatestore/store/compaction.h"

#include <algorithm>

#include "privatestore/store/copied_index.h"
#include "privatestore/store/earlier_sets.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/transient_store.h"

namespace grapevine::privatestore {

namespace {

constexpr base::Duration kMinPause = std::chrono::seconds(10);
// A pass rewrites whole tables, however little was removed. Under steady expiry, short pauses would wear out the disk.
constexpr int kPausesPerWork = 300;
// Each pass erases only one part of a copy, so the next part follows sooner.
constexpr int kPausesPerWorkOnCopy = 10;
// Purged data must not wait for hours in a large store, so a pause is longer than this only if the work was.
constexpr base::Duration kLongPause = std::chrono::minutes(1);
// Applications abandon endorsements all the time, and such sets have been on the disk for many blocks already.
constexpr base::Duration kUncommittedDelay = std::chrono::hours(1) - kLongPause;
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

base::Result<void> Compact(base::KeyValueIndex& index, const std::string& channel,
                           const std::vector<BlockRange>& blocks, const IndexGarbage& entries, bool is_small) {
  const ImportedSets imported(index, channel);
  const EarlierSets earlier(index, channel);
  std::vector<KeyRange> ranges = JoinNearEntries(index, entries);
  if (!blocks.empty()) {  // What was pushed, imported or set aside has left copies, too.
    ranges.push_back(ContentKeys(channel));
    ranges.push_back(ContentKeys(channel, {blocks.front().first, blocks.back().last}, kImportedKind));
    ranges.push_back(ContentKeys(channel, {blocks.front().first, blocks.back().last}, kEarlierSetKind));
  }
  for (const BlockRange& range : blocks) ranges.push_back(ContentKeys(channel, range));
  // All ranges of a small store lie in the same few tables. The size of waiting sets is not known.
  if (is_small && !ranges.empty() && !imported.FindBlock(0).value_or(0) && !earlier.FindBlock(0).value_or(0)) {
    const KeyRange all(std::ranges::min(ranges).first, std::ranges::max(ranges, {}, &KeyRange::second).second);
    ranges.assign(1, all);
  }
  for (const auto& [first, end] : ranges) {
    GRAPEVINE_TRY(index.Compact(first, end));
  }
  return {};
}

// Erases a part of the store's copy, and returns how many parts are left in this round. Under steady expiry the copy
// always has more, so only the count ends a round.
base::Result<std::uint64_t> ErasePartOfCopy(base::KeyValueIndex& index, bool begins_round, std::uint64_t parts_left) {
  auto* const copied = dynamic_cast<CopiedIndex*>(&index);
  if (copied != nullptr && begins_round) parts_left = copied->CountParts();
  if (copied == nullptr || parts_left == 0) return 0;
  GRAPEVINE_ASSIGN(const auto& has_more, copied->EraseNextPart());
  return has_more ? parts_left - 1 : 0;
}

}  // namespace

base::Result<void> CompactRemoved(base::KeyValueIndex& index, const std::string& channel,
                                  std::vector<BlockRange> blocks, std::uint64_t max_gap, const IndexGarbage& entries) {
  const auto compacted = Compact(index, channel, JoinNearRanges(std::move(blocks), max_gap), entries, false);
  const auto erased = compacted ? ErasePartOfCopy(index, true, 0) : std::unexpected(compacted.error());
  return erased ? base::Result<void>() : std::unexpected(erased.error());
}

base::Gauge& UnerasedGauge(const base::Environment& environment, const std::string& channel, const char* kind) {
  return environment.metrics.GetGauge("grapevine_private_data_unerased",
                                      "1 while purged or expired values may still be on the disk",
                                      {{"channel", channel}, {"kind", kind}});
}

Compaction::Compaction(base::Environment environment, base::KeyValueIndex& index, std::string channel,
                       base::Duration expired_within)
    : environment_(std::move(environment)),
      index_(index),
      channel_(std::move(channel)),
      expired_delay_(std::max(expired_within, kLongPause) - kLongPause),
      is_copy_due_(dynamic_cast<CopiedIndex*>(&index) != nullptr) {
  Schedule();
}

void Compaction::SetSize(std::uint64_t bytes, std::uint64_t blocks) {
  max_gap_ = bytes < kBytesPerCompactedRange ? kAnyGap : blocks / (bytes / kBytesPerCompactedRange);
}

void Compaction::Add(Removal cause, const std::vector<BlockRange>& blocks, const IndexGarbage& entries) {
  if (cause != Removal::kExpiry && cause != Removal::kUncommitted) {
    garbage_.insert(garbage_.end(), blocks.begin(), blocks.end());
    entries_.Add(entries);
    if (cause == Removal::kPurge) is_copy_due_ = NextErasure().has_purged = true;
    return cause == Removal::kPurge && expired_ ? EraseExpired() : Schedule();
  }
  if (!expired_) expired_ = Expired{.due = base::SteadyTime::max()};
  const base::Duration delay = cause == Removal::kExpiry ? expired_delay_ : std::max(expired_delay_, kUncommittedDelay);
  if (const base::SteadyTime due = environment_.executor.Now() + delay; due < expired_->due) {
    expired_->due = due;
    expired_->timer = environment_.executor.After(delay, [this] { EraseExpired(); });
  }
  if (cause == Removal::kExpiry) expired_->is_only_uncommitted = false;
  expired_->blocks.insert(expired_->blocks.end(), blocks.begin(), blocks.end());
  for (std::uint64_t gap = 1; expired_->blocks.size() > IndexGarbage::kMaxRanges; gap *= 2) {
    expired_->blocks = JoinNearRanges(std::move(expired_->blocks), gap);
  }
  expired_->entries.Add(entries);
  Schedule();
}

Compaction::Erasure& Compaction::NextErasure() {
  return erasures_.empty() || erasures_.back().parts_left ? erasures_.emplace_back() : erasures_.back();
}

void Compaction::CountPurged(std::size_t keys, std::size_t values) {
  if (values == 0) return;
  Add(Removal::kPurge, {}, {});
  erasures_.back().keys += keys;
  erasures_.back().values += values;
}

// Steady removals prolong the round through the copy, so each erasure counts its own parts.
void Compaction::ReportErased(std::uint64_t parts_left) {
  for (Erasure& erasure : erasures_) {
    if (erasure.parts_left > 0U) erasure.parts_left = std::min(*erasure.parts_left - 1, parts_left);
  }
  const base::Logger log = environment_.log.Renamed("pvtdatastorage");
  for (; !erasures_.empty() && erasures_.front().parts_left == 0U; erasures_.pop_front()) {
    if (const Erasure& erased = erasures_.front(); erased.values > 0) {
      log.Info(
          "Purged private data from private data storage channel={} numKeysPurged={} "
          "numPrivateDataStoreRecordsPurged={}",
          channel_, erased.keys, erased.values);
    } else {
      log.Info("channel {}: removed private data has left the disk", channel_);
    }
  }
}

void Compaction::EraseExpired() {
  garbage_.insert(garbage_.end(), expired_->blocks.begin(), expired_->blocks.end());
  is_copy_due_ = true;
  entries_.Add(expired_->entries);
  if (has_planned_round()) NextErasure().has_expired = true;
  expired_.reset();
  Schedule();
}

void Compaction::Schedule() {
  purged_gauge_.Set(has_purged() ? 1 : 0);
  expired_gauge_.Set(has_expired() ? 1 : 0);
  if ((!is_due() && !is_copy_due_ && copy_parts_left_ == 0) || std::exchange(pending_, true)) return;
  step_ = environment_.executor.After(pause_, [this] { Work(); });
}

void Compaction::Work() {
  is_compacting_ = is_due();
  if (!erasures_.empty() && !erasures_.back().parts_left) erasures_.back().parts_left = UINT64_MAX;
  // Expired content that shares its job with other removals is in the copy, too.
  const bool begins_round = std::exchange(is_copy_due_, false) || (is_due() && !has_planned_round());
  const std::vector<BlockRange> blocks = JoinNearRanges(std::exchange(garbage_, {}), max_gap_);
  const IndexGarbage entries = std::exchange(entries_, {});
  step_ = environment_.workers.Run(
      base::WorkKind::kErase,
      [index = &index_, channel = channel_, blocks, entries, is_small = max_gap_ == kAnyGap, begins_round,
       left = copy_parts_left_] {
        const auto compacted = Compact(*index, channel, blocks, entries, is_small);
        return compacted ? ErasePartOfCopy(*index, begins_round, left) : std::unexpected(compacted.error());
      },
      [this, blocks, entries, since = environment_.executor.Now()](const base::Result<std::uint64_t>& parts_left) {
        const base::Duration work = environment_.executor.Now() - since;
        pending_ = false;
        is_compacting_ = false;
        // A copy that has grown during the round may have parts left, for which no later round is planned.
        if (copy_parts_left_ == 1 && !has_planned_round()) is_copy_due_ = true;
        copy_parts_left_ = parts_left.value_or(1);
        const int pauses = copy_parts_left_ > 0 ? kPausesPerWorkOnCopy : kPausesPerWork;
        pause_ = std::clamp(pauses * work, kMinPause, std::max(kLongPause, work));
        if (parts_left.has_value()) {
          ReportErased(*parts_left);
        } else {
          is_copy_due_ = true;
          garbage_.insert(garbage_.end(), blocks.begin(), blocks.end());
          entries_.Add(entries);
        }
        Schedule();
      });
}

}  // namespace grapevine::privatestore
