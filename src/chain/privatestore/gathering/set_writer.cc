#include "privatestore/gathering/set_writer.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace grapevine::privatestore {

namespace {

// Old sets are looked for each time that the ledger has grown by this part of the retention.
constexpr std::uint64_t kPurgesPerRetention = 100;
// Compared with what is kept by one job.
constexpr std::uint64_t kMaxBlocksPerJob = 100;
// The pause after a job that the disk refused.
constexpr base::Duration kRetryPause = std::chrono::seconds(1);
// An uncommitted set keeps a purged key for so long, because its transaction may still be committed.
constexpr base::Duration kTimeToSubmit = std::chrono::hours(1);
// A sweep follows a purge after this pause for each of its parts.
constexpr base::Duration kSweepPause = std::chrono::seconds(5);
// Sweeps are repeated at this interval while sets have purged keys. A peer notices in this time that it is cut off.
constexpr base::Duration kSweepInterval = std::chrono::minutes(1);

base::Result<void> AcceptanceOf(const StoreOutcome& outcome) {
  if (outcome.has_accepted) return {};
  if (!outcome.health) return outcome.health;
  return base::Fail(base::ErrorCode::kUnavailable, "the store of private data is not ready: try again");
}

}  // namespace

SetWriter::SetWriter(base::Environment environment, SetWriterParts parts, const std::string& channel,
                     const PrivateDataConfig& config, PrivateDataLimits limits)
    : environment_(std::move(environment)),
      parts_(std::move(parts)),
      channel_(channel),
      config_(config),
      limits_(limits),
      store_(std::make_shared<PrivateStore>(parts_.index, parts_.blocks, channel, parts_.organization, limits)),
      wrong_(environment_.metrics.GetCounter(
          "gossip_privdata_wrong", "Private data sets removed because the committed transaction has another hash",
          {{"channel", channel}})),
      sets_gauge_(environment_.metrics.GetGauge("gossip_privdata_sets", "Pushed private data sets that are kept",
                                                {{"channel", channel}})),
      bytes_gauge_(environment_.metrics.GetGauge("gossip_privdata_bytes", "Bytes of these", {{"channel", channel}})),
      gather_durations_(environment_.metrics.GetTimeHistogram("gossip_privdata_commit_block_duration",
                                                              "Seconds to commit a block and its private data",
                                                              {{"channel", channel}})),
      purge_durations_(environment_.metrics.GetTimeHistogram("gossip_privdata_purge_duration",
                                                             "Seconds to purge the transient store after a commit",
                                                             {{"channel", channel}})),
      copies_gauge_(UnerasedGauge(environment_, channel, "uncommitted")),
      health_(environment_, channel),
      compaction_(environment_, parts_.index, channel, config.erase_expired_within),
      height_(parts_.height),
      checked_to_(parts_.height) {
  Begin();
}

// A store keeps some of its records in memory, so no other job may write once it has read them.
void SetWriter::Begin() {
  constexpr base::Duration kPauseForPreviousJob = std::chrono::milliseconds(10);
  pauses_ = parts_.previous_store != nullptr && !parts_.previous_store->expired();
  if (pauses_) {
    retry_ = environment_.executor.After(kPauseForPreviousJob, [this] { Begin(); });
    return;
  }
  if (parts_.previous_store != nullptr) *parts_.previous_store = store_;
  Work();  // reads what is there
}

SetWriter::~SetWriter() {
  sets_gauge_.Set(0);
  bytes_gauge_.Set(0);
}

bool SetWriter::HasRoom(const wire::PkiId& sender, std::size_t bytes) const {
  const auto own = bytes_of_.find(sender);
  const std::size_t free = limits_.max_waiting_bytes - std::min(waiting_bytes_, limits_.max_waiting_bytes);
  return bytes <= free && (own == bytes_of_.end() ? 0 : own->second) <= free - bytes;
}

bool SetWriter::IsFillingUp() const {
  return use_.bytes + waiting_bytes_ > limits_.max_bytes / (2 * TransientStore::kClientParts);
}

void SetWriter::Store(PushedSet set, Done done) {
  set.time = environment_.executor.WallNow();
  waiting_bytes_ += set.size();
  bytes_of_[set.sender] += set.size();
  pushes_.push_back({.set = std::move(set), .done = std::move(done)});
  WorkIfNeeded();
}

void SetWriter::Complete(std::vector<ReceivedSet> sets, Compared done) {
  comparisons_.push_back({.sets = std::move(sets), .done = std::move(done)});
  WorkIfNeeded();
}

void SetWriter::EndWaits(const std::vector<SetPlace>& places) {
  overdue_.insert(overdue_.end(), places.begin(), places.end());
  more_to_gather_ = more_to_gather_ || !overdue_.empty();
  WorkIfNeeded();
}

void SetWriter::AcceptLoss(const CollectionName& collection, std::uint64_t end, Done done) {
  accepted_[collection] = std::max(accepted_[collection], end);
  acceptances_.push_back(std::move(done));
  WorkIfNeeded();
}

void SetWriter::SetHeight(std::uint64_t height) {
  height_ = height;
  more_to_gather_ = static_cast<bool>(parts_.chain);
  if (empty() && pushes_.empty() && !job_) checked_to_ = height;  // there is nothing to compare
  WorkIfNeeded();
}

void SetWriter::KeepIndexes(std::vector<IndexedCollection> indexes) {
  indexes_ = std::make_shared<const std::vector<IndexedCollection>>(std::move(indexes));
  more_to_gather_ = static_cast<bool>(parts_.chain);
  WorkIfNeeded();
}

void SetWriter::GiveUpLoss() {
  loss_is_final_ = true;
  Suspect();
}

void SetWriter::Suspect() {
  more_to_gather_ = static_cast<bool>(parts_.chain);
  WorkIfNeeded();
}

bool SetWriter::PurgeIsDue() const {
  if (height_ <= config_.transient_store_blocks || empty()) return false;
  return more_to_purge_ || height_ - purged_at_ > config_.transient_store_blocks / kPurgesPerRetention;
}

void SetWriter::WorkIfNeeded() {
  if (job_ || pauses_) return;
  const bool has_callers = !pushes_.empty() || !comparisons_.empty() || !acceptances_.empty();
  if (has_callers || more_to_gather_ || PurgeIsDue() || HasNewBlocks()) Work();
}

void SetWriter::Work() {
  auto work = std::make_shared<StoreWork>();
  Job& job = job_.emplace(Job{.work = work, .since = environment_.executor.Now(), .pushed = {}});
  for (std::size_t bytes = 0; !pushes_.empty(); pushes_.pop_front()) {
    Push& push = pushes_.front();
    bytes += push.set.size();
    if (!work->pushed.empty() && bytes > limits_.max_group_bytes) break;
    work->pushed.push_back(std::move(push.set));
    job.pushed.push_back(std::move(push.done));
  }
  for (Comparison& comparison : std::exchange(comparisons_, {})) {
    job.received.emplace_back(comparison.sets.size(), std::move(comparison.done));
    std::ranges::move(comparison.sets, std::back_inserter(work->received));
  }
  work->accepted.swap(accepted_);
  job.accepted.swap(acceptances_);
  if (parts_.chain) work->chain = parts_.chain();
  if (work->chain != nullptr) work->oldest_reader = parts_.readers->Oldest(work->chain->height());
  if (work->chain != nullptr) work->overdue.swap(overdue_);
  work->removed = parts_.readers->removed();
  work->exact = parts_.readers->exact();
  work->outage = parts_.readers->outage();
  work->indexes = indexes_;
  work->sweep = sweep_;
  more_to_gather_ = false;
  work->loss_is_final = std::exchange(loss_is_final_, false) || !config_.reconciliation_enabled;
  work->garbage_is_gone = compaction_.is_done();
  work->now = environment_.executor.WallNow();
  work->purge_below = PurgeIsDue() ? height_ - config_.transient_store_blocks : 0;
  if (work->purge_below > 0) purged_at_ = height_;
  if (parts_.chain) work->retention = config_.transient_store_blocks;
  if (HasNewBlocks()) {
    work->first_block = checked_to_;
    checked_to_ = std::min(height_, checked_to_ + kMaxBlocksPerJob);
    work->end_block = checked_to_;
  }
  job.handle = environment_.workers.Run(
      base::WorkKind::kDisk, [store = store_, work] { return store->Do(*work); },
      [this](StoreOutcome outcome) { Worked(std::move(outcome)); });
}

void SetWriter::Count(const StoreOutcome& outcome) {
  wrong_.Add(outcome.gathered.wrong);
  use_ = outcome.pushed_use;
  sets_gauge_.Set(static_cast<std::int64_t>(use_.sets));
  bytes_gauge_.Set(static_cast<std::int64_t>(use_.bytes));
  if (outcome.gathered_to == 0) return;
  uses_ = outcome.uses;
  gathered_to_ = outcome.gathered_to;
  std::uint64_t bytes = 0;
  for (const auto& [name, use] : uses_) bytes += use.bytes;
  compaction_.SetSize(bytes, gathered_to_);
}

void SetWriter::TellOfPurged(const StoreOutcome& outcome) {
  const base::Logger log = environment_.log.Renamed("pvtdatastorage");
  std::set<std::tuple<std::string, std::string, std::string>> keys;
  for (const auto& [place, key] : outcome.purged_values) {
    keys.emplace(place.chaincode, place.collection, key);
    log.Audit(
        "Purging private data from private data storage channel={} chaincode={} collection={} {} blockNum={} "
        "tranNum={}",
        channel_, place.chaincode, place.collection,
        config_.logs_purged_keys ? "key=" + key : "keyHash=" + base::ToHex(crypto::Sha256(key).view()), place.block,
        place.transaction);
  }
  const std::size_t uncommitted = outcome.sweep ? outcome.sweep->removed_keys : 0;
  compaction_.CountPurged(keys.size() + uncommitted, outcome.purged_values.size() + uncommitted);
}

// A transaction that was submitted in time must find its set, so only a peer that has all its blocks removes keys.
void SetWriter::BeginSweep() {
  const base::WallTime now = environment_.executor.WallNow();
  next_sweep_.reset();
  needs_sweep_ = false;
  sweep_ = PurgeSweep();
  if (parts_.is_current && !parts_.is_current()) {
    current_at_.reset();
  } else if (!current_at_ || (now - current_at_->first >= kSweepInterval && gathered_to_ >= current_at_->second)) {
    if (current_at_) sweep_->remove_until = current_at_->first - kTimeToSubmit;
    current_at_ = {now, height_};
  }
  Suspect();
}

void SetWriter::ContinueSweep(const StoreWork& work, const StoreOutcome& outcome) {
  std::uint64_t purged_keys = 0;
  for (const auto& [name, use] : uses_) purged_keys += use.purged;
  if (std::exchange(purged_keys_, purged_keys) != purged_keys && use_.sets > 0) needs_sweep_ = true;
  if (work.sweep) sweep_ = outcome.health ? outcome.sweep : std::nullopt;
  if (work.sweep && !sweep_) needs_sweep_ = true;
  if (work.sweep && sweep_ && sweep_->next.empty()) {
    if (sweep_->waiting_sets > swept_.waiting_sets) {
      environment_.log.Info("channel {}: {} uncommitted sets have purged keys, which they keep for an hour", channel_,
                            sweep_->waiting_sets);
    }
    swept_ = *std::exchange(sweep_, std::nullopt);
  }
  copies_gauge_.Set(has_purged_copies() ? 1 : 0);
  more_to_gather_ = more_to_gather_ || sweep_;
  if (sweep_ || next_sweep_ || !has_purged_copies()) return;
  const base::Duration pause = kSweepPause * static_cast<int>(swept_.parts);
  next_sweep_ = environment_.executor.After(std::max(pause, needs_sweep_ ? kSweepPause : kSweepInterval),
                                            [this] { BeginSweep(); });
}

void SetWriter::Worked(StoreOutcome outcome) {
  Job job = std::move(*job_);
  job_.reset();
  const base::Duration duration = environment_.executor.Now() - job.since;
  const std::size_t blocks = outcome.gathered.blocks;
  for (std::size_t i = 0; i < blocks; ++i) gather_durations_.Observe(duration / blocks);
  if (job.work->purge_below > 0) purge_durations_.Observe(duration);
  for (const PushedSet& set : job.work->pushed) {
    waiting_bytes_ -= set.size();
    const auto own = bytes_of_.find(set.sender);
    own->second -= set.size();
    if (own->second == 0) bytes_of_.erase(own);
  }
  if (outcome.waiting_from) waiting_from_ = outcome.waiting_from;
  health_.Update(outcome);
  if (on_outcome_) on_outcome_(outcome);
  if (outcome.health) {
    loaded_ = true;
    Count(outcome);
  } else {
    // Blocks must not be forgotten; the rest is tried at its next occasion.
    pauses_ = true;
    retry_ = environment_.executor.After(kRetryPause, [this] {
      pauses_ = false;
      WorkIfNeeded();
    });
  }
  more_to_purge_ = outcome.more_to_purge;
  more_to_gather_ =
      more_to_gather_ || outcome.gathered.more || outcome.indexing.has_more || (!outcome.health && parts_.chain);
  for (const std::string& news : outcome.indexing.news) environment_.log.Info("channel {}: {}", channel_, news);
  compaction_.Add(outcome.removal, outcome.garbage_ranges, outcome.index_garbage);
  TellOfPurged(outcome);
  ContinueSweep(*job.work, outcome);
  WorkIfNeeded();  // first: what waits has waited long enough
  const auto alive = lifetime_.Watch();
  for (std::size_t i = 0; i < job.pushed.size() && !alive.expired(); ++i) job.pushed[i](outcome.pushed[i]);
  for (std::size_t i = 0; i < job.accepted.size() && !alive.expired(); ++i) job.accepted[i](AcceptanceOf(outcome));
  auto next = outcome.received.begin();
  for (auto& [count, done] : job.received) {
    if (alive.expired()) return;
    const auto end = outcome.received.empty() ? next : next + static_cast<std::ptrdiff_t>(count);
    done(std::vector<bool>(next, end));
    next = end;
  }
  if (!alive.expired() && on_change_) on_change_();
}

}  // namespace grapevine::privatestore
