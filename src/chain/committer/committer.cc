#include "committer/committer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "base/log_event.h"
#include "committer/channel_view.h"
#include "committer/collection_changes.h"
#include "committer/dispute_note.h"
#include "committer/index_writer.h"
#include "committer/new_ledger_note.h"
#include "committer/rebuild_check.h"
#include "committer/shown_limit.h"

namespace grapevine::committer {

using base::Bytes;
using base::ErrorCode;
using base::Handle;
using base::Result;

constexpr const char* kRebuildReason = "the world state is rebuilt from the blocks: ";
// Further blocks join the last step that waits to be shown.
constexpr std::size_t kMaxUnshownSteps = 10'000;

Committer::Committer(base::Environment environment, const ledger::Ledger& ledger, StateFolder& folder,
                     std::string channel, CommitterConfig config, msp::ChannelConfigPtr relative)
    : environment_(std::move(environment)),
      ledger_(ledger),
      folder_(folder),
      channel_(std::move(channel)),
      config_(std::move(config)),
      metrics_(environment_.metrics, channel_),
      relative_(std::move(relative)) {
  if (ledger_.first_block() == 0 || folder_.snapshot()) {
    Open();
    return;
  }
  state_of_work_ = CommitterState::kNotValidated;
  reason_ = fmt::format(
      "the ledger begins with block {}, and without the blocks before it its transactions cannot be validated: to "
      "validate them, leave the channel, remove its ledger and join with the genesis block or by a snapshot",
      ledger_.first_block());
  environment_.log.Warn("channel {}: {}", channel_, reason_);
}

Committer::~Committer() { Close(); }

struct Committer::OpenedState {
  std::shared_ptr<StateBuilder> builder;
  std::shared_ptr<const OpenState> frozen;
  UndoLog* log = nullptr;
  std::uint64_t limit = kNoShownLimit;
  bool is_restored = false;
  std::uint64_t first_disputed = 0;  // 0 if no dispute is stored
};

void Committer::Open() {
  job_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [folder = &folder_, blocks = ledger_.reader(), height = ledger_.height(), channel = channel_,
       database = config_.database, stop = stop_.get_token(), relative = relative_]() -> Result<OpenedState> {
        const auto note = blocks.ReadNote(kNewLedgerNote);
        if (!note) return base::Fail(base::ErrorCode::kIo, "{}", note.error().message);
        const auto dispute = blocks.ReadNote(kDisputeNote);
        if (!dispute) return base::Fail(base::ErrorCode::kIo, "{}", dispute.error().message);
        RestoringFolder restoring(*folder, blocks);
        GRAPEVINE_ASSIGN(auto&& builder,
                         StateBuilder::Open(restoring, blocks, height, channel, database, stop, relative));
        GRAPEVINE_TRY(builder->KeepCommitHashes(stop));
        const bool is_passed = restoring.limit() < std::max(builder->chain().height, builder->trusted_height());
        GRAPEVINE_TRY(is_passed ? WriteShownLimit(blocks, kNoShownLimit) : Result<void>());
        auto frozen = builder->Freeze();
        return OpenedState{std::move(builder),       std::move(frozen),
                           restoring.log(),          is_passed ? kNoShownLimit : restoring.limit(),
                           *note == kRestoredLedger, base::ParseNumber<std::uint64_t>(*dispute).value_or(0)};
      },
      [this](Result<OpenedState> opened) { Opened(std::move(opened)); });
}

void Committer::Opened(Result<OpenedState> opened) {
  if (!opened) return Failed(opened.error());
  has_restored_note_ = opened->is_restored;
  if (opened->first_disputed > 0 && dispute_.empty()) {
    SetDispute(fmt::format("this peer was outvoted about block {} before its restart, and refuses applications until a "
                           "peer of another organisation confirms that block, or `grapevine channel dismiss-dispute` "
                           "is run: see docs/operate/disputes.md#recovering-from-a-difference",
                           opened->first_disputed),
               opened->first_disputed);
    environment_.log.Error("channel {}: {}", channel_, dispute_);
  }
  builder_ = std::move(opened->builder);
  state_ = builder_->state();
  undo_log_ = {state_, opened->log};
  const bool grown = builder_->chain().height > heights_.shown();
  if (heights_.validated() != builder_->chain().height)
    codes_ = {.first_block = builder_->chain().height, .transactions = {}};
  heights_.Open(builder_->chain().height, opened->limit);
  chain_ = builder_->chain();
  shown_ = {chain_, is_awaited_ ? std::move(opened->frozen) : nullptr};
  metrics_.SetHeight(heights_.validated());
  metrics_.SetShownHeight(heights_.shown());
  state_of_work_ = CommitterState::kCurrent;
  Measure();
  read_ahead_ =
      std::make_unique<ReadAhead>(environment_, ledger_.reader(), config_, heights_.validated(), chain_.config,
                                  ReadAhead::Observers{.ready = [this] { ValidateNext(); },
                                                       .failed = [this](const base::Error& error) { Retry(error); }},
                                  builder_->trusted_height());
  if (heights_.validated() < builder_->trusted_height()) {
    environment_.log.Info("channel {}: the blocks below {} are applied with the Fabric peer's validation codes",
                          channel_, builder_->trusted_height());
  }
  read_ahead_->SetEnd(ledger_.height());
  has_index_work_ = wanted_indexes_ != nullptr;
  IndexNext();
  if (grown) observers_.Tell();
}

void Committer::HeightChanged() {
  if (read_ahead_ == nullptr) return;
  Measure();
  read_ahead_->SetEnd(ledger_.height());
}

void Committer::BlockStored(std::uint64_t number, base::ByteView block) {
  constexpr std::size_t kMaxChangedChaincodes = 64;  // Further changes count for all chaincodes.
  for (const std::string& name : FindCollectionChanges(block)) {
    collections_heights_[collections_heights_.size() < kMaxChangedChaincodes ? name : std::string()] = number + 1;
  }
  HeightChanged();
}

void Committer::TakeStoredBlock(std::uint64_t number, const Bytes& block) {
  if (read_ahead_ == nullptr) return BlockStored(number, block);
  read_ahead_->Offer(number, block);
  if (!validating_) read_ahead_->LeaveToValidation();
  BlockStored(number, block);
  ValidateNext();
}

std::uint64_t Committer::collections_height(const std::string& chaincode) const {
  // Any of the blocks that have waited before a restart may be such a change.
  std::uint64_t needed = is_rebuilding() && heights_.owed() < heights_.former() ? heights_.former() : 0;
  for (const auto& [name, after] : collections_heights_) {
    if (name == chaincode || name.empty() || chaincode.empty()) needed = std::max(needed, after);
  }
  if (const std::uint64_t due = std::min(needed, heights_.owed());
      due > heights_.shown() && needed <= heights_.validated())
    return due;
  // Any other validated change revokes nothing, so calls wait for it no longer than for any other block.
  return needed > (fell_behind_within(ChannelView::kCommitWait) ? heights_.shown() : heights_.validated()) ? needed : 0;
}

void Committer::HoldAt(std::uint64_t height) {
  heights_.HoldAt(height);
  if (read_ahead_ != nullptr) ValidateNext();
}

void Committer::ValidateNext() {
  if (validating_) return;
  std::vector<NextBlock> blocks = read_ahead_->Take(heights_.hold());
  if (blocks.empty()) return;
  validating_ = true;
  heights_.BeginValidation(blocks.back().number + 1);
  job_ = environment_.workers.Run(
      is_near() ? base::WorkKind::kValidate : base::WorkKind::kCatchUp,
      [builder = builder_, blocks = std::move(blocks), &executor = environment_.executor,
       steps_from = is_awaited_ ? heights_.owed() : UINT64_MAX, keep = KeepUndo(),
       validated = base::Task(lifetime_.Guard([this] { writes_since_ = environment_.executor.Now(); }))]() mutable {
        for (NextBlock& block : blocks) {
          if (block.prepare) block.prepared = block.prepare();
        }
        keep();
        return builder->Validate(std::move(blocks), [&] { executor.Post(std::move(validated)); }, steps_from);
      },
      [this, since = environment_.executor.Now()](StateBuilder::Outcome outcome) {
        Validated(std::move(outcome), since);
      });
}

void Committer::Validated(StateBuilder::Outcome outcome, base::SteadyTime since) {
  validating_ = false;
  const std::uint64_t validated = outcome.chain.height - heights_.validated();
  if (validated > 0) {
    failures_ = 0;
    heights_.EndValidation(outcome.chain.height);
    chain_ = outcome.chain;
    metrics_.SetHeight(heights_.validated());
    const base::SteadyTime now = environment_.executor.Now();
    metrics_.Validated(validated, {.validating_and_writing = now - since, .writing = now - writes_since_},
                       outcome.transactions);
    LogCommitted(outcome.blocks, writes_since_ - since, now - writes_since_);
    for (const std::string& line : outcome.idemix_problems) environment_.log.Warn("channel {}: {}", channel_, line);
    for (const std::string& line : outcome.policy_failures)
      environment_.log.With(base::kEventField, base::kCallEvent)
          .Warn("channel {}: {}; `grapevine tx` says more", channel_, line);
    for (const auto& [kind, count] : outcome.transactions) codes_.transactions[kind.code] += count;
    for (FrozenChain& step : outcome.steps) {
      if (unshown_.size() == kMaxUnshownSteps) unshown_.pop_back();
      unshown_.emplace_back(std::move(step), now);
    }
    if (outcome.revoking_height > heights_.owed()) {  // A revocation waits for no private data.
      heights_.Owe(outcome.revoking_height);
      std::uint64_t& for_all = collections_heights_[std::string()];
      for_all = std::max(for_all, heights_.owed());
    }
    Show();
  }
  WriteLimit();
  if (outcome.error) {
    Failed(*outcome.error);
  } else {
    metrics_.SetTrouble(false);
    Measure();
    read_ahead_->SetConfiguration(chain_.config);
    IndexNext();
    ValidateNext();
  }
  if (validated > 0) observers_.Tell();
}

void Committer::KeepIndexes(std::vector<IndexedFields> indexes) {
  wanted_indexes_ = std::make_shared<const std::vector<IndexedFields>>(std::move(indexes));
  has_index_work_ = true;
  IndexNext();
}

void Committer::IndexNext() {
  if (!has_index_work_ || validating_ || read_ahead_ == nullptr) return;
  has_index_work_ = false;
  validating_ = true;
  // kValidate has a low priority, so the indexing would yield to the very queries that must scan until it is complete.
  job_ = environment_.workers.Run(
      base::WorkKind::kCatchUp,
      [state = state_, builder = builder_, wanted = wanted_indexes_, keep = KeepUndo()] {
        keep();
        auto progress = UpdateIndexes(*state, *wanted);
        const bool may_be_closed = !progress && progress.error().code != ErrorCode::kCorrupt;
        if (may_be_closed && !state->store.ReadSavepoint()) progress.error().code = ErrorCode::kUnavailable;
        return std::pair(progress, progress ? builder->Freeze() : nullptr);
      },
      [this](auto indexed) { Indexed(indexed.first, std::move(indexed.second)); });
}

// If writing a part of an index fails, the state stays open for as long as it can still be read.
void Committer::Indexed(const Result<IndexProgress>& progress, std::shared_ptr<const OpenState> frozen) {
  validating_ = false;
  if (progress) {
    if (is_awaited_) (unshown_.empty() ? shown_ : unshown_.back().first).state = std::move(frozen);
    for (const std::string& line : progress->news) environment_.log.Info("channel {}: {}", channel_, line);
    has_index_work_ = has_index_work_ || progress->has_more;
  } else if (progress.error().code == ErrorCode::kCorrupt) {
    return BuildAnew(progress.error().message);
  } else if (progress.error().code == ErrorCode::kUnavailable || heights_.limit() != kNoShownLimit) {
    return Retry(progress.error());
  } else {
    environment_.log.Warn("channel {}: indexes are not built or removed: {}", channel_, progress.error().message);
    index_retry_ = environment_.executor.After(config_.last_retry, [this] {
      has_index_work_ = true;
      IndexNext();
    });
    // The database is reopened after a failed write, which ends its snapshots.
    shown_.state = nullptr;
    for (auto& [step, validated] : unshown_) step.state = nullptr;
  }
  WriteLimit();
  ValidateNext();
  IndexNext();
  AwaitedChanged();
}

// Logs the line that Fabric's peers log for each block, because scripts and dashboards look for it. Each block gets an
// equal share of its group's time. The time for storing it is 0, because the ledger did that earlier.
void Committer::LogCommitted(const std::vector<StateBuilder::CommittedBlock>& blocks, base::Duration validation,
                             base::Duration writing) const {
  static constexpr const char* kLine =
      "[{}] Committed block [{}] with {} transaction(s) in {}ms (state_validation={}ms "
      "block_and_pvtdata_commit=0ms state_commit={}ms) commitHash=[{}]";
  const auto share = [&](base::Duration time) {
    return std::chrono::floor<std::chrono::milliseconds>(time / std::ssize(blocks)).count();
  };
  const base::Logger log = environment_.log.Renamed("kvledger");
  for (const auto& [number, transactions, commit_hash] : blocks) {
    const std::string hash = base::ToHex(commit_hash);
    if (ledger_.height() - number <= config_.near_blocks) {
      log.Audit(kLine, channel_, number, transactions, share(validation + writing), share(validation), share(writing),
                hash);
    } else {  // A rebuild must not flood the log.
      log.Info(kLine, channel_, number, transactions, share(validation + writing), share(validation), share(writing),
               hash);
    }
  }
}

void Committer::Failed(const base::Error& error) {
  if (error.code == ErrorCode::kInvalid) return Stop(error);
  if (error.code == ErrorCode::kCorrupt) return BuildAnew(error.message);
  Retry(error);
}

void Committer::Stop(const base::Error& error) {
  read_ahead_.reset();
  state_of_work_ = CommitterState::kStopped;
  reason_ =
      fmt::format("transactions cannot be validated from block {} on: {}; blocks are stored and passed on as before",
                  heights_.validated(), error.message);
  metrics_.SetTrouble(true);
  environment_.log.Error("channel {}: {}", channel_, reason_);
}

// The first failure is not reported, because a previous Committer may simply not have closed the state yet.
void Committer::Retry(const base::Error& error) {
  Close();
  if (++failures_ == 2)
    environment_.log.Error("channel {}: transactions are not validated: {}", channel_, error.message);
  if (failures_ >= 2) {
    state_of_work_ = CommitterState::kFailing;
    reason_ = error.message;
    metrics_.SetTrouble(true);
  }
  const base::Duration pause = base::DoublingPause(failures_ - 1, config_.first_retry, config_.last_retry);
  retry_ = environment_.executor.After(pause, [this] { Open(); });
}

void Committer::Rebuild(const std::string& reason) {
  if (state_of_work_ != CommitterState::kNotValidated) BuildAnew(reason);
}

void Committer::BuildAnew(const std::string& reason) {
  // A read without a snapshot may have seen the blocks that are being written.
  heights_.Rebuild(shown_.state != nullptr ? heights_.shown() : reach());
  Close();
  state_of_work_ = CommitterState::kBuilding;
  reason_ = kRebuildReason + reason;
  environment_.log.Warn("channel {}: {}", channel_, reason_);
  chain_ = {};
  shown_ = {};
  codes_ = {};
  metrics_.SetHeight(0);
  metrics_.SetShownHeight(0);
  RemoveState(reason, 0);
}

// A damaged state may have the last copy of what a damaged snapshot or block had, so these are checked first.
void Committer::RemoveState(const std::string& reason, std::size_t attempt) {
  job_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [folder = &folder_, blocks = ledger_.reader(), first = ledger_.first_block(), end = ledger_.height(),
       stop = stop_.get_token()]() -> Result<void> {
        const auto snapshot = folder->snapshot();
        if (first > 0 && !snapshot) {
          return std::unexpected(WithSnapshotRemedy({ErrorCode::kNotFound, "the ledger's snapshot is missing"}));
        }
        const auto checked = CheckRebuild(snapshot, blocks, first, end, stop);
        return checked ? folder->Remove() : checked;
      },
      [this, reason, attempt](const Result<void>& removed) {
        if (removed) {
          state_of_work_ = CommitterState::kBuilding;
          reason_ = kRebuildReason + reason;
          if (attempt > 0) metrics_.SetTrouble(false);
          return Open();
        }
        const std::string text = "the world state is kept closed until it can be rebuilt: " + removed.error().message;
        if (std::exchange(reason_, text) != text) environment_.log.Error("channel {}: {}", channel_, text);
        state_of_work_ = CommitterState::kFailing;
        metrics_.SetTrouble(true);
        retry_ = environment_.executor.After(base::DoublingPause(attempt, config_.first_retry, config_.last_retry),
                                             [this, reason, attempt] { RemoveState(reason, attempt + 1); });
      });
}

// Stops all work. The database is released on a worker, because closing it may take long.
void Committer::Close() {
  heights_.Close();
  read_ahead_.reset();
  stop_.request_stop();
  stop_ = {};
  job_.Reset();
  retry_.Reset();
  validating_ = false;
  unshown_.clear();
  shown_.state = nullptr;
  undo_log_ = nullptr;
  if (builder_ == nullptr) return;
  environment_.workers
      .Submit(
          base::WorkKind::kDisk, [builder = std::move(builder_), state = std::move(state_)] {}, [] {})
      .Detach();
  builder_ = nullptr;
  state_ = nullptr;
}

bool Committer::is_near() const { return ledger_.height() - heights_.validated() <= config_.near_blocks; }

bool Committer::fell_behind_within(base::Duration time) const {
  return heights_.shown() < ledger_.height() &&
         (!waiting_since_ || environment_.executor.Now() - *waiting_since_ < time);
}

// Switches between kCurrent and kBuilding according to the distance from the ledger's height.
void Committer::Measure() {
  std::erase_if(collections_heights_, [this](const auto& entry) { return entry.second <= heights_.shown(); });
  if (!waiting_since_) waiting_since_ = environment_.executor.Now();
  if (heights_.shown() >= ledger_.height()) waiting_since_.reset();
  if (state_of_work_ == CommitterState::kCurrent && !is_near()) {
    state_of_work_ = CommitterState::kBuilding;
    behind_since_ = environment_.executor.Now();
    behind_from_ = heights_.validated();
    environment_.log.Info("channel {}: {} blocks are to be validated, from block {} on", channel_,
                          ledger_.height() - heights_.validated(), heights_.validated());
  } else if ((state_of_work_ != CommitterState::kCurrent || !reason_.empty()) && is_near()) {
    state_of_work_ = CommitterState::kCurrent;
    reason_.clear();
    environment_.log.Info("channel {}: the transactions of {} blocks are validated", channel_, heights_.validated());
  }
}

CommitterStatus Committer::status() const {
  CommitterStatus status{.state = state_of_work_,
                         .height = heights_.validated(),
                         .time_left = {},
                         .reason = reason_.empty() ? dispute_ : reason_,
                         .disputed = !dispute_.empty(),
                         .codes = codes_};
  if (status.state == CommitterState::kBuilding && heights_.validated() > behind_from_) {
    const auto per_block = (environment_.executor.Now() - behind_since_) / (heights_.validated() - behind_from_);
    status.time_left = per_block * (ledger_.height() - heights_.validated());
  }
  return status;
}

Handle Committer::ReadBlock(std::uint64_t number, ledger::Done<Bytes> done) const {
  return Read([number](const ValidatedBlocks& blocks) { return blocks.Read(number); }, std::move(done));
}

}  // namespace grapevine::committer
