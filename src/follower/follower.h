// Knows what the blocks of one channel mean: follows the ledger, judges the transactions of block after block and keeps
// the world state that comes of them.
#pragma once

#include <algorithm>
#include <cstdint>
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
#include "follower/config.h"
#include "follower/follower_metrics.h"
#include "follower/judged_blocks.h"
#include "follower/read_ahead.h"
#include "follower/state_builder.h"
#include "follower/state_folder.h"
#include "ledger/ledger.h"
#include "msp/channel_config.h"

namespace grapevine::follower {

struct IndexProgress;

enum class FollowerState : std::uint8_t {
  kBuilding,   // far behind the ledger, and catching up
  kCurrent,    // up to date
  kFailing,    // the disk refuses; it is tried again
  kStopped,    // nobody can tell what becomes of the next block
  kNotJudged,  // the ledger begins with another block than the genesis block, and there is no snapshot before it
};

// What became of the transactions in the blocks from `first_block` on, by Fabric's names of the codes.
struct CodeCounts {
  std::uint64_t first_block = 0;
  std::map<std::string, std::uint64_t> transactions;
};

struct FollowerStatus {
  FollowerState state = FollowerState::kBuilding;
  std::uint64_t height = 0;                 // blocks below it are judged
  std::optional<base::Duration> time_left;  // kBuilding: at the speed so far
  // What an operator should know: why it fails, is stopped or does not judge, or why the state is built anew.
  std::string reason;
  // Others have come to another state, as SetDispute was told; then there is a reason.
  bool disputed = false;
  CodeCounts codes;  // since it began to follow, or to build the state anew

  // Blocks are not judged that should be, or nobody can rely on the outcome.
  bool is_trouble() const { return state == FollowerState::kFailing || state == FollowerState::kStopped || disputed; }
};

// The ledger neither waits for it nor depends on it. It begins behind the last block whose outcome is durable, wherever
// that is, so that starting, catching up and replacing a damaged state are the same. One executor; everything else
// happens on the workers. Ledger and folder must outlive it and its jobs.
class Follower {
 public:
  // `relative`: a configuration that may have the same MSPs as the last judged one (msp::ChannelConfig).
  Follower(base::Environment environment, const ledger::Ledger& ledger, StateFolder& folder, std::string channel,
           FollowerConfig config, msp::ChannelConfigPtr relative = nullptr);
  ~Follower();
  Follower(const Follower&) = delete;
  Follower& operator=(const Follower&) = delete;

  // The ledger has grown.
  void HeightChanged();

  // Blocks below it are judged, durably. 0 until the state is open; falls only when a state has to be built anew.
  std::uint64_t height() const { return chain_.height; }
  // The number of the ledger's first block.
  std::uint64_t first_block() const { return ledger_.first_block(); }
  // Whether a judged block can be read. None can at the beginning of a ledger that begins with a snapshot.
  bool has_block() const { return chain_.height > ledger_.first_block(); }
  // The configuration in force after the last judged block, and the number of the block that brought it. Null before
  // the first.
  const msp::ChannelConfigPtr& config() const { return chain_.config; }
  std::uint64_t config_number() const { return chain_.config_number; }
  // The configuration of the ledger's newest configuration block, which need not be validated yet. Clients are checked
  // against it. The owner sets it before it reports that block with HeightChanged; it is null until then.
  const msp::ChannelConfigPtr& stored_config() const { return stored_config_; }
  void SetStoredConfig(msp::ChannelConfigPtr config) { stored_config_ = std::move(config); }
  // Runs after each growth, which may be of several blocks or of all at the start, as an event of its own. May destroy
  // the follower.
  base::Handle OnGrowth(std::function<void()> grown) { return observers_.Add(std::move(grown)); }
  FollowerStatus status() const;
  // Returns whether it is still validating blocks that the ledger had when the state was opened or removed, as after a
  // take-over.
  bool is_rebuilding() const { return chain_.height < first_height_ && state_of_work_ != FollowerState::kStopped; }

  // JudgedBlocks says what comes. `done` runs as an event of its own; destroying the handle suppresses it. Callers
  // bound the number of reads that they have going.
  base::Handle ReadBlock(std::uint64_t number, ledger::Done<base::Bytes> done) const;
  base::Handle ReadBlockByHash(std::string header_hash, ledger::Done<base::Bytes> done) const;
  base::Handle ReadBlockByTransactionId(std::string id, ledger::Done<base::Bytes> done) const;
  // `read` runs as a job on what is judged now; `done` gets what it returns.
  template <typename Reader, typename Done>
  base::Handle Read(Reader read, Done done) const {
    return environment_.workers.Run(
        base::WorkKind::kDisk, [blocks = blocks(), read = std::move(read)]() mutable { return read(blocks); },
        std::move(done));
  }
  // Returns the blocks that are judged now, for jobs that read on their own.
  JudgedBlocks blocks() const { return {ledger_.reader(), state_, chain_.height, ledger_.first_block()}; }
  // Returns the height of the ledger, or that of the ordering service if it is known and greater.
  std::uint64_t known_height() const {
    return std::max(ledger_.height(), config_.ordered_height ? config_.ordered_height(channel_) : 0);
  }
  const ledger::Ledger& ledger() const { return ledger_; }
  const base::Environment& environment() const { return environment_; }

  // Holds the state at `height` when it gets there, for a caller that needs the state of that moment, until this is
  // called with another height. Meaningful from reach() on.
  void HoldAt(std::uint64_t height);
  // Blocks below it are judged, or are being judged.
  std::uint64_t reach() const { return std::max(reach_, chain_.height); }

  // Reports that other peers have come to another state, with an explanation for the operator. The channel is in
  // trouble until the text is empty again. Applications then get nothing that depends on the blocks from
  // `first_differing` on.
  void SetDispute(std::string dispute, std::uint64_t first_differing = std::numeric_limits<std::uint64_t>::max()) {
    dispute_ = std::move(dispute);
    first_disputed_ = dispute_.empty() ? std::numeric_limits<std::uint64_t>::max() : first_differing;
  }
  // Returns the first block whose outcome is in dispute; the greatest number if there is none.
  std::uint64_t first_disputed() const { return first_disputed_; }
  // Forgets the world state and judges all blocks again.
  void Rebuild(const std::string& reason);

  state::StateDatabase database() const { return config_.database; }
  // Builds these indexes of rich queries and removes all others, in parts that take turns with the blocks. Until the
  // first call, the state keeps those that it has. Precondition: database() is CouchDB.
  void KeepIndexes(std::vector<IndexedFields> indexes);

 private:
  void Open();
  void Opened(base::Result<std::shared_ptr<StateBuilder>> builder);
  void JudgeNext();
  void Judged(StateBuilder::Outcome outcome, base::SteadyTime since);
  void IndexNext();
  void Indexed(const base::Result<IndexProgress>& progress);
  void LogCommitted(const std::vector<StateBuilder::CommittedBlock>& blocks, base::Duration judging,
                    base::Duration writing) const;
  void Close();
  void Failed(const base::Error& error);
  void Retry(const base::Error& error);
  void BuildAnew(const std::string& reason);
  void Stop(const base::Error& error);
  void Measure();
  bool is_near() const;

  base::Environment environment_;
  const ledger::Ledger& ledger_;
  StateFolder& folder_;
  std::string channel_;
  FollowerConfig config_;
  FollowerMetrics metrics_;

  FollowerState state_of_work_ = FollowerState::kBuilding;
  std::string reason_;
  std::string dispute_;
  std::uint64_t first_disputed_ = std::numeric_limits<std::uint64_t>::max();
  CodeCounts codes_;
  JudgedChain chain_;
  std::shared_ptr<const OpenState> state_;  // null unless open
  std::shared_ptr<StateBuilder> builder_;   // used by job_ only; null unless open
  std::unique_ptr<ReadAhead> read_ahead_;
  base::Handle job_;         // opening, judging, indexing or removing
  std::stop_source stop_;    // cancels opening
  bool judging_ = false;     // or indexing: job_ writes to the state
  std::uint64_t reach_ = 0;  // where what is being judged ends
  std::uint64_t hold_ = std::numeric_limits<std::uint64_t>::max();
  base::SteadyTime writes_since_;  // the outcome of what was judged last
  std::size_t failures_ = 0;       // in a row
  base::Handle retry_;

  // Where it began to catch up.
  base::SteadyTime behind_since_;
  std::uint64_t behind_from_ = 0;

  base::Observers<> observers_;
  const msp::ChannelConfigPtr relative_;
  msp::ChannelConfigPtr stored_config_;
  std::uint64_t first_height_ = ledger_.height();  // the ledger's when the state was opened or removed
  std::shared_ptr<const std::vector<IndexedFields>> wanted_indexes_;  // null: they are not known
  bool has_index_work_ = false;
  base::Handle index_retry_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::follower
