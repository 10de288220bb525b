#include "ledger/ledger.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/backoff.h"
#include "base/inspection.h"
#include "ledger/block_run.h"
#include "ledger/store_sharing.h"

namespace grapevine::ledger {

using base::Bytes;
using base::ErrorCode;
using base::Fail;
using base::Handle;
using base::Result;

namespace {

void LogRecovery(const base::Logger& log, const BlockStore& store) {
  const RecoveryReport& report = store.recovery();
  const std::string& channel = store.channel();
  if (!report.cut_reason.empty()) {
    base::MarkRecovery("block-file-cut");
    log.Warn("channel {}: cut {} bytes off the block files{}: {}", channel, report.cut_bytes,
             report.dropped_last ? ", the last block among them" : "", report.cut_reason);
  }
  if (report.indexed_blocks != 0) log.Info("channel {}: indexed {} blocks", channel, report.indexed_blocks);
}

// An index of an earlier release lacks the copy, or has an outdated one. A full disk must not prevent the start.
void UpdateSpareConfigBlock(BlockIndex index, base::ByteView block) {
  if (index.SpareConfigBlock().value_or(std::nullopt) == block) return;
  base::IndexBatch batch;
  index.SetSpareConfigBlock(batch, std::string(block));
  static_cast<void>(index.Write(batch, false));
}

// Finds the configuration block of a chain whose last block is damaged.
Result<std::optional<ConfigBlock>> FindSpareConfigBlock(const BlockStore& store, const base::Error& damage) {
  GRAPEVINE_ASSIGN(const auto& spare, store.reader().index().SpareConfigBlock());
  if (!spare && store.first_block() > 0) return std::nullopt;
  const msp::Block block(Bytes(spare.value_or("")));
  if (!block.is_config() || block.view()->header.number >= store.height()) return std::unexpected(damage);
  return ConfigBlock{block.view()->header.number, block.bytes()};
}

// Returns the newest configuration block that the index knows, unless it is below `lowest`. An orderer must neither
// bring an earlier configuration back nor stop the channel by what it names in a block.
std::optional<ConfigBlock> FindIndexedConfigBlock(const BlockStore& store, std::uint64_t lowest) {
  const msp::Block spare(Bytes(store.reader().index().SpareConfigBlock().value_or(std::nullopt).value_or("")));
  const std::uint64_t number = spare.is_config() ? spare.view()->header.number : store.height();
  if (number < lowest || number >= store.height()) return std::nullopt;
  const msp::Block stored(store.reader().Read(number).value_or(Bytes()));
  return stored.is_config() ? std::optional(ConfigBlock{number, stored.bytes()}) : std::nullopt;
}

}  // namespace

Result<std::optional<ConfigBlock>> FindConfigBlock(const BlockStore& store) {
  if (store.height() == store.first_block()) return std::nullopt;
  auto last = store.reader().Read(store.height() - 1);
  if (!last && IsBlockDamage(last.error())) return FindSpareConfigBlock(store, last.error());
  if (!last) return std::unexpected(last.error());
  const auto last_view = ParseBlock(*last);
  if (!last_view) {
    return Fail(ErrorCode::kCorrupt, "block {} is damaged: {}", store.height() - 1, last_view.error().message);
  }
  const auto number = LastConfigNumber(*last_view);
  if (auto newer = FindIndexedConfigBlock(store, number ? *number + 1 : 0)) return newer;
  if (!number || *number < store.first_block()) return std::nullopt;
  if (*number == last_view->header.number) return ConfigBlock{*number, *last};
  GRAPEVINE_ASSIGN(auto&& block, store.reader().Read(*number));
  const auto view = ParseBlock(block);
  if (view && IsConfigBlock(*view)) return ConfigBlock{*number, block};
  if (auto indexed = FindIndexedConfigBlock(store, 0)) return indexed;
  return Fail(ErrorCode::kCorrupt, "block {} names block {} as its configuration block, but that is none",
              last_view->header.number, *number);
}

Result<OpenedLedger> OpenLedger(base::FileSystem& files, base::KeyValueIndex& index, BlockStoreConfig config,
                                const StopAsked& stop_asked) {
  GRAPEVINE_ASSIGN(auto&& store, BlockStore::Open(files, index, std::move(config), stop_asked));
  GRAPEVINE_ASSIGN(auto&& config_block, FindConfigBlock(*store));
  if (config_block) UpdateSpareConfigBlock(store->reader().index(), config_block->block);
  return OpenedLedger{.store = std::move(store), .config_block = std::move(config_block)};
}

Result<std::unique_ptr<Ledger>> Ledger::Open(base::Environment environment, base::FileSystem& files,
                                             base::KeyValueIndex& index, BlockStoreConfig store, LedgerConfig config) {
  GRAPEVINE_ASSIGN(auto&& opened, OpenLedger(files, index, std::move(store)));
  return std::make_unique<Ledger>(std::move(environment), std::move(opened), config);
}

Ledger::Ledger(base::Environment environment, OpenedLedger opened, LedgerConfig config)
    : environment_(std::move(environment)),
      config_(config),
      store_(std::move(opened.store)),
      channel_(store_->channel()),
      reader_(store_->reader()),
      first_block_(store_->first_block()),
      height_(store_->height()),
      current_hash_(store_->current_hash()),
      config_block_(std::move(opened.config_block)),
      trouble_(environment_.metrics.GetGauge(
          "grapevine_ledger_trouble", "1 while verified blocks cannot be stored, else 0", {{"channel", channel_}})) {
  LogRecovery(environment_.log, *store_);
  const auto found = lifetime_.Guard([&sharing = reader_.sharing()] {
    if (sharing.on_damage) sharing.on_damage();
  });
  reader_.sharing().report_damage = [&executor = environment_.executor, found] { executor.Post(found); };
  base::Metrics& metrics = environment_.metrics;
  const base::Labels labels = {{"channel", channel_}};
  height_gauges_ = {&metrics.GetGauge("ledger_blockchain_height", "Number of blocks, all durable.", labels),
                    &metrics.GetGauge("gossip_state_height", "Blocks of the ledger, all durable", labels)};
  durations_ = {&metrics.GetTimeHistogram("gossip_state_commit_duration",
                                          "Seconds from a verified block to a durable one", labels),
                &metrics.GetTimeHistogram("ledger_blockstorage_commit_time", "Seconds to store a block", labels,
                                          base::TimeBuckets::kLedger),
                &metrics.GetTimeHistogram("ledger_blockstorage_and_pvtdata_commit_time",
                                          "Seconds to store a block; private data is stored apart", labels,
                                          base::TimeBuckets::kLedger)};
  for (base::Gauge* gauge : height_gauges_) gauge->Set(static_cast<std::int64_t>(height_));
}

Ledger::~Ledger() { trouble_.Set(0); }

Handle Ledger::Commit(msp::Block block, Done<void> done) {
  auto shared_done = std::make_shared<Done<void>>(std::move(done));
  Handle handle([shared_done] { *shared_done = nullptr; });
  if (waiting_.size() + writing_.size() >= config_.max_pending_commits) {
    environment_.executor.Post(lifetime_.Guard([shared_done, bound = config_.max_pending_commits] {
      if (*shared_done) (*shared_done)(Fail(ErrorCode::kExhausted, "{} commits are pending already", bound));
    }));
    return handle;
  }
  waiting_.push_back({std::move(block), std::move(shared_done)});
  WriteNext();
  return handle;
}

Handle Ledger::Store(msp::Block block, base::Task stored) {
  const base::SteadyTime since = environment_.executor.Now();
  auto done = std::make_shared<Done<void>>([this, since, stored = std::move(stored)](const Result<void>&) mutable {
    Stored(since);
    stored();
  });
  waiting_.push_back({std::move(block), done, since});
  if (storing_++ == 0) {
    is_paused_ = false;  // A new caller does not inherit the retry pause of an earlier one.
    Watch();
  }
  WriteNext();
  return Handle(lifetime_.Guard([this, done] {
    if (!std::exchange(*done, nullptr) || --storing_ > 0) return;
    watch_.Reset();
    SetHealth({});
  }));
}

void Ledger::Stored(base::SteadyTime since) {
  if (!is_paused_) {  // The ledger is paused here only if a later block of the same group has failed.
    if (!health_) environment_.log.Info("blocks of channel {} are stored again, the height is {}", channel_, height_);
    SetHealth({});
  }
  GRAPEVINE_INVARIANT(storing_ > 0);
  --storing_;
  Watch();
  for (base::Histogram* histogram : durations_) histogram->Observe(environment_.executor.Now() - since);
}

void Ledger::Pause(const base::Error& error) {
  SetHealth(base::Wrap(error, "block {} of channel {} cannot be stored, the height stays {} until it can", height_,
                       channel_, height_));
  is_paused_ = true;
  watch_.Reset();
  retry_ =
      environment_.executor.After(base::DoublingPause(failures_++, config_.first_retry, config_.last_retry), [this] {
        base::MarkRecovery("block-write-retried");
        is_paused_ = false;
        Watch();
        WriteNext();
      });
}

// Sets a timer that reports an error through health() if the next block of Store takes too long.
void Ledger::Watch() {
  watch_.Reset();
  if (storing_ == 0 || is_paused_) return;
  watch_ = environment_.executor.After(config_.slow_commit, [this] {
    SetHealth(
        Fail(ErrorCode::kTimeout,
             "block {} of channel {} is not durable after {} s, the height stays {} until it is: the disk is slow",
             height_, channel_, config_.slow_commit / std::chrono::seconds(1), height_));
  });
}

// Logs an error only when its code changes, so that retries do not repeat it.
void Ledger::SetHealth(Result<void> health) {
  if (!health && (health_ || health_.error().code != health.error().code))
    environment_.log.Error("{}", health.error().message);
  if (health) failures_ = 0;
  trouble_.Set(health ? 0 : 1);
  health_ = std::move(health);
}

void Ledger::Close(base::Task closed) {
  waiting_.clear();
  watch_.Reset();
  retry_.Reset();
  closed_ = std::move(closed);
  TellClosed();
}

void Ledger::TellClosed() {
  if (!closed_ || !writing_.empty() || maintaining_ > 0) return;
  environment_.executor.Post(lifetime_.Guard(std::exchange(closed_, nullptr)));
}

Handle Ledger::RunMaintenance(std::function<void(BlockStore&)> job, base::Task done) {
  const auto shared_done = std::make_shared<base::Task>(std::move(done));
  ++maintaining_;
  environment_.workers
      .Submit(
          base::WorkKind::kDisk,
          [store = std::weak_ptr(store_), job = std::move(job)] {
            if (const auto open = store.lock()) job(*open);
          },
          lifetime_.Guard([this, shared_done] {
            --maintaining_;
            TellClosed();
            if (base::Task report = std::exchange(*shared_done, nullptr)) report();
          }))
      .Detach();
  return Handle([shared_done] { *shared_done = nullptr; });
}

void Ledger::WriteNext() {
  if (!writing_.empty() || waiting_.empty() || is_paused_) return;
  std::vector<msp::Block> blocks;
  std::size_t bytes = 0;
  while (!waiting_.empty() && blocks.size() < config_.max_group_blocks) {
    bytes += waiting_.front().block.size();
    if (!blocks.empty() && bytes > config_.max_group_bytes) break;
    blocks.push_back(waiting_.front().block);
    writing_.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
  }
  // The job shares ownership of the store, so it finishes even if the ledger is destroyed.
  environment_.workers
      .Run(
          base::WorkKind::kDisk, [store = store_, blocks = std::move(blocks)] { return Append(*store, blocks); },
          lifetime_.Guard([this](CommitResult result) { Written(std::move(result)); }))
      .Detach();
}

Ledger::CommitResult Ledger::Append(BlockStore& store, const std::vector<msp::Block>& blocks) {
  CommitResult result;
  result.outcome = store.Append(blocks);
  result.height = store.height();
  result.current_hash = store.current_hash();
  for (std::size_t i = result.outcome.appended; i-- > 0;) {
    if (!blocks[i].is_config()) continue;
    result.config_block = ConfigBlock{blocks[i].view()->header.number, blocks[i].bytes()};
    break;
  }
  return result;
}

void Ledger::Written(CommitResult result) {
  GRAPEVINE_INVARIANT(result.outcome.error || result.outcome.appended == writing_.size());
  GRAPEVINE_INVARIANT(result.height >= height_);
  height_ = result.height;
  current_hash_ = std::move(result.current_hash);
  if (result.config_block) config_block_ = std::move(result.config_block);
  for (base::Gauge* gauge : height_gauges_) gauge->Set(static_cast<std::int64_t>(height_));

  std::vector<PendingCommit> finished = std::exchange(writing_, {});
  // The blocks after a failed one were not attempted, and go back into the queue. So does a failed block of Store,
  // unless it turns out to be on the disk after all, which the store finds out when it recovers.
  std::size_t ended = result.outcome.appended;
  if (result.outcome.error) {
    const PendingCommit& refused = finished[ended];
    const auto& view = refused.block.view();
    if (!refused.is_kept() || (view && view->header.number < height_)) {
      ++ended;
    } else if (!closed_) {
      Pause(*result.outcome.error);
    }
  }
  waiting_.insert(waiting_.begin(), std::make_move_iterator(finished.begin() + static_cast<std::ptrdiff_t>(ended)),
                  std::make_move_iterator(finished.end()));
  finished.resize(ended);
  if (closed_) waiting_.clear();
  WriteNext();
  TellClosed();
  const auto alive = lifetime_.Watch();
  for (std::size_t i = 0; i < finished.size() && !alive.expired(); ++i) {
    Done<void> done = std::exchange(*finished[i].done, nullptr);
    if (!done) continue;
    if (i < result.outcome.appended) {
      done({});
    } else {
      done(std::unexpected(*result.outcome.error));
    }
  }
}

Handle Ledger::ReadBlock(std::uint64_t number, Done<Bytes> done) const {
  return environment_.workers.Run(
      base::WorkKind::kDisk,
      [reader = reader_, number, height = height_]() -> Result<Bytes> {
        if (number < height) return reader.Read(number);
        return Fail(ErrorCode::kNotFound, "block {} does not exist yet, the height is {}", number, height);
      },
      std::move(done));
}

Handle Ledger::ReadBlocks(std::uint64_t first, std::uint64_t last, std::size_t max_bytes,
                          Done<std::vector<Bytes>> done) const {
  return environment_.workers.Run(
      base::WorkKind::kDisk,
      [reader = reader_, first, last, max_bytes, height = height_]() -> Result<std::vector<Bytes>> {
        if (first >= height) {
          return Fail(ErrorCode::kNotFound, "block {} does not exist yet, the height is {}", first, height);
        }
        return ReadSerialized(reader, first, std::min(last, height - 1), max_bytes,
                              [](const BlockView& block) { return Bytes(SerializeBlock(block)); });
      },
      std::move(done));
}

}  // namespace grapevine::ledger
