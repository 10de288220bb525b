// Committer validates the transactions of each block of one channel, and applies the valid ones to the world state. It
// runs behind the ledger, which stores blocks before they are validated.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/observers.h"
#include "committer/committer_heights.h"
#include "committer/committer_metrics.h"
#include "committer/config.h"
#include "committer/read_ahead.h"
#include "committer/state_builder.h"
#include "committer/state_folder.h"
#include "committer/validated_blocks.h"
#include "ledger/ledger.h"
#include "msp/channel_config.h"

namespace grapevine::committer {

struct IndexProgress;
class UndoLog;

enum class CommitterState : std::uint8_t {
  kBuilding,      // Validation is far behind the ledger, and is catching up.
  kCurrent,       // Validation is up to date.
  kFailing,       // The disk has failed, and the operation is being retried.
  kStopped,       // The next block cannot be validated, so validation has stopped.
  kNotValidated,  // Nothing is validated: the ledger starts neither with the genesis block nor from a snapshot.
};

// The number of transactions in the blocks from `first_block` on, by Fabric's name of their validation code.
struct CodeCounts {
  std::uint64_t first_block = 0;
  std::map<std::string, std::uint64_t> transactions;
};

struct CommitterStatus {
  CommitterState state = CommitterState::kBuilding;
  std::uint64_t height = 0;                 // Blocks below it are validated.
  std::optional<base::Duration> time_left;  // in kBuilding, an estimate from the speed so far
  // Tells the operator why validation is failing, stopped or impossible, why the state is being rebuilt, or what is in
  // dispute.
  std::string reason;
  // Other peers have computed a different state (see Committer::SetDispute). `reason` is then set.
  bool disputed = false;
  CodeCounts codes;  // since validation started, or since the last rebuild began

  // Returns whether validation has failed or its results are in dispute.
  bool is_trouble() const { return state == CommitterState::kFailing || state == CommitterState::kStopped || disputed; }
};

// It starts when it is constructed, and continues after the last block whose results are durable. Starting up, catching
// up and rebuilding a damaged state are therefore the same procedure. The ledger never waits for it. The owner calls
// HeightChanged after each stored block. Readers subscribe with OnGrowth, and use Read or blocks().
//
// Errors appear in status(). Disk errors are retried, a corrupt state is rebuilt from the blocks, and a block whose
// result cannot be determined stops validation.
//
// Use it on one executor; validation and disk access run on workers. The ledger and the folder must outlive it and its
// jobs.
class Committer {
 public:
  // `relative` is an optional configuration whose parsed MSPs are reused where the last validated configuration has the
  // same ones (see msp::ChannelConfig::Relatives).
  Committer(base::Environment environment, const ledger::Ledger& ledger, StateFolder& folder, std::string channel,
            CommitterConfig config, msp::ChannelConfigPtr relative = nullptr);
  ~Committer();
  Committer(const Committer&) = delete;
  Committer& operator=(const Committer&) = delete;

  // Reports that the ledger has grown.
  void HeightChanged();
  // Reports the same, and lets collections_height take the stored block into account.
  void BlockStored(std::uint64_t number, base::ByteView block);
  // Does the same, and validates these bytes instead of reading them back, unless the committer is behind.
  void TakeStoredBlock(std::uint64_t number, const base::Bytes& block);

  // Returns the number of blocks that are validated, with durable results. It is 0 until the state is open, and
  // decreases only when the state is rebuilt, or is reopened while blocks wait to be shown.
  std::uint64_t height() const { return heights_.validated(); }
  // Returns the number of the ledger's first block.
  std::uint64_t first_block() const { return ledger_.first_block(); }
  // Returns whether there is a validated block to read. Right after joining from a snapshot there is none.
  bool has_block() const { return heights_.validated() > ledger_.first_block(); }
  // These return the configuration that applies after the last validated block, and the number of the block that
  // contains it. The configuration is null until there is such a block.
  const msp::ChannelConfigPtr& config() const { return chain_.config; }
  std::uint64_t config_number() const { return chain_.config_number; }
  // Returns the ledger's newest configuration, whose block may not be validated yet. Clients are checked against it.
  // The owner sets it before it reports that block with HeightChanged, and it is null until first set.
  const msp::ChannelConfigPtr& stored_config() const { return stored_config_; }
  void SetStoredConfig(msp::ChannelConfigPtr config) { stored_config_ = std::move(config); }
  // Calls `grown` in a later event whenever height() or shown() has increased: by one or several blocks, or by all of
  // them when the state is opened. The callback may destroy the committer.
  base::Handle OnGrowth(std::function<void()> grown) { return observers_.Add(std::move(grown)); }
  CommitterStatus status() const;
  CommitterState work_state() const { return state_of_work_; }
  // Returns the greatest height that applications may have seen. Any block that was stored before the start counts,
  // because an earlier process or a Fabric peer may have validated it, unless it is recorded as waiting.
  std::uint64_t shown_height() const { return std::max(heights_.shown(), heights_.owed()); }
  // Returns whether validation is on its way to the height that it may have had before a restart or rebuild.
  bool is_rebuilding() const {
    return heights_.validated() < heights_.former() && state_of_work_ != CommitterState::kStopped;
  }

  // Returns whether the ledger comes from a backup and has not caught up, so that applications may have seen blocks
  // that it lacks. It is false until the state is open.
  bool is_restored() const { return has_restored_note_ && !has_caught_up_; }
  // Reports that the chain's end is shown. The observers of growth run in a later event.
  void EndRestore();

  // Lets applications see validated blocks only once `is_awaited` is false for them, or at `wait_end`. Validation
  // goes on meanwhile. Call it in the event that constructs the committer; `end` is excluded.
  using IsAwaited = std::function<bool(std::uint64_t first, std::uint64_t end)>;
  using WaitEnd = std::function<base::SteadyTime(std::uint64_t end, base::SteadyTime validated)>;
  void ShowAfter(IsAwaited is_awaited, WaitEnd wait_end);
  // Reports that fewer blocks may be awaited. The observers of growth may run within this call.
  void AwaitedChanged();
  // Returns when the oldest waiting block is shown at the latest, as things stand, or nothing if none waits.
  std::optional<base::SteadyTime> FindWaitEnd() const;
  // These return what applications see. Without ShowAfter, that is all that is validated.
  const ValidatedChain& shown() const { return shown_; }
  ValidatedBlocks shown_blocks() const {
    return {ledger_.reader(), shown_.state ? shown_.state : state_, heights_.shown(), ledger_.first_block()};
  }

  // Reads a validated block with this peer's validation codes and commit hash; StateView lists the errors.
  // `done` runs in a later event, unless the handle is destroyed. Callers must limit their concurrent reads.
  base::Handle ReadBlock(std::uint64_t number, ledger::Done<base::Bytes> done) const;
  // Runs `read` on a worker with the blocks that are validated now, and passes its result to `done`.
  template <typename Reader, typename Done>
  base::Handle Read(Reader read, Done done) const {
    return environment_.workers.Run(
        base::WorkKind::kDisk, [blocks = blocks(), read = std::move(read)]() mutable { return read(blocks); },
        std::move(done));
  }
  // Returns a view of the blocks that are validated now, for use in worker jobs.
  ValidatedBlocks blocks() const { return {ledger_.reader(), state_, heights_.validated(), ledger_.first_block()}; }
  // Returns the height of the ledger, or that of the ordering service if it is known and greater.
  std::uint64_t known_height() const { return std::max(ledger_.height(), ordered_height()); }
  // Returns the height of an ordering service in the same process, or 0.
  std::uint64_t ordered_height() const { return config_.ordered_height ? config_.ordered_height(channel_) : 0; }
  // Returns the height after the last stored block that may change the collections of `chaincode`, or of any chaincode
  // if that is empty. It returns 0 if all such blocks are shown, or are validated and wait for private data.
  std::uint64_t collections_height(const std::string& chaincode) const;
  // Returns whether stored blocks wait to be shown, and none did less than `time` ago.
  bool fell_behind_within(base::Duration time) const;
  const ledger::Ledger& ledger() const { return ledger_; }
  const base::Environment& environment() const { return environment_; }

  // Pauses validation when it reaches `height`, so that the caller can read the state at exactly that height. It
  // continues when this is called with another height. `height` must be at least reach().
  void HoldAt(std::uint64_t height);
  // Returns the height up to which blocks are validated or being validated.
  std::uint64_t reach() const { return heights_.reach(); }

  // Reports that other peers have computed a different state, with an explanation for the operator. Until this is
  // called with an empty text, status() shows the dispute, and applications get nothing that depends on the blocks from
  // `first_differing` on.
  void SetDispute(std::string dispute, std::uint64_t first_differing = std::numeric_limits<std::uint64_t>::max()) {
    dispute_ = std::move(dispute);
    first_disputed_ = dispute_.empty() ? std::numeric_limits<std::uint64_t>::max() : first_differing;
  }
  // Returns the first block whose results are in dispute, or UINT64_MAX if there is none.
  std::uint64_t first_disputed() const { return first_disputed_; }
  // Deletes the world state and validates all blocks again. While a block or the snapshot is damaged, the state is
  // only closed, and status() says why.
  void Rebuild(const std::string& reason);

  state::StateDatabase database() const { return config_.database; }
  // Builds these indexes for rich queries and removes all others, in small jobs that alternate with validation. Until
  // the first call, the state keeps the indexes that it has. Precondition: database() is CouchDB.
  // A chaincode's old indexes go only once its new ones are complete. An element without columns stands for indexes
  // that are not known yet, so its chaincode keeps all that it has.
  void KeepIndexes(std::vector<IndexedFields> indexes);

 private:
  struct OpenedState;

  void Open();
  void Opened(base::Result<OpenedState> opened);
  bool Show();
  void WriteLimit();
  std::function<void()> KeepUndo() const;
  void ValidateNext();
  void Validated(StateBuilder::Outcome outcome, base::SteadyTime since);
  void IndexNext();
  void Indexed(const base::Result<IndexProgress>& progress, std::shared_ptr<const OpenState> frozen);
  void LogCommitted(const std::vector<StateBuilder::CommittedBlock>& blocks, base::Duration validating,
                    base::Duration writing) const;
  void Close();
  void Failed(const base::Error& error);
  void Retry(const base::Error& error);
  void BuildAnew(const std::string& reason);
  void RemoveState(const std::string& reason, std::size_t attempt);
  void Stop(const base::Error& error);
  void Measure();
  bool is_near() const;

  base::Environment environment_;
  const ledger::Ledger& ledger_;
  StateFolder& folder_;
  std::string channel_;
  CommitterConfig config_;
  CommitterMetrics metrics_;

  CommitterState state_of_work_ = CommitterState::kBuilding;
  std::string reason_;
  std::string dispute_;
  std::uint64_t first_disputed_ = std::numeric_limits<std::uint64_t>::max();
  CodeCounts codes_;
  CommitterHeights heights_{ledger_.height()};
  ValidatedChain chain_;                    // This has the configuration at the validated height.
  std::shared_ptr<const OpenState> state_;  // null unless open
  std::shared_ptr<StateBuilder> builder_;   // used only by job_; null unless open
  std::unique_ptr<ReadAhead> read_ahead_;
  base::Handle job_;               // opens, validates, indexes or removes
  std::stop_source stop_;          // cancels opening
  bool validating_ = false;        // job_ is writing to the state, for blocks, indexes or the limit
  base::SteadyTime writes_since_;  // when the last job finished validating and began to write
  std::size_t failures_ = 0;       // consecutive failures
  base::Handle retry_;

  // These say when and at which height it began to catch up.
  base::SteadyTime behind_since_;
  std::uint64_t behind_from_ = 0;

  base::Observers<> observers_;
  const msp::ChannelConfigPtr relative_;
  msp::ChannelConfigPtr stored_config_;
  std::optional<base::SteadyTime> waiting_since_;                     // empty while all stored blocks are shown
  std::map<std::string, std::uint64_t> collections_heights_;          // by chaincode
  std::shared_ptr<const std::vector<IndexedFields>> wanted_indexes_;  // null until KeepIndexes is called
  bool has_index_work_ = false;
  base::Handle index_retry_;
  IsAwaited is_awaited_;
  WaitEnd wait_end_;
  FrozenChain shown_;  // This has the configuration and the state at the shown height.
  std::deque<std::pair<FrozenChain, base::SteadyTime>> unshown_;  // Each step has the time of its validation.
  base::Handle show_timer_;
  std::shared_ptr<UndoLog> undo_log_;  // Only job_ uses it. It keeps the state open.
  base::SteadyTime next_limit_{};      // No limit is written before this time.
  base::Handle limit_retry_;
  bool has_restored_note_ = false;
  bool has_caught_up_ = false;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::committer
