// The chain of one channel as a node sees it on its executor: commit, read, height.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "ledger/block_store.h"

namespace grapevine::ledger {

struct LedgerConfig {
  // Commits that wait or are being written; further ones are refused with kExhausted.
  std::size_t max_pending_commits = 1000;
  // Waiting commits that are written together, sharing the cost of making them durable.
  std::size_t max_group_blocks = 64;
  std::size_t max_group_bytes = 8 * 1024 * 1024;
  // The pause between two attempts of Store doubles from the first value to the last.
  base::Duration first_retry = std::chrono::seconds(1);
  base::Duration last_retry = std::chrono::seconds(30);
  // A block of Store that takes longer to become durable is trouble too, though nothing has failed.
  base::Duration slow_commit = std::chrono::seconds(5);
};

// The newest configuration block of the chain.
struct ConfigBlock {
  std::uint64_t number = 0;
  base::Bytes block;  // serialised common.Block

  friend bool operator==(const ConfigBlock&, const ConfigBlock&) = default;
};

// What is known of a ledger once it is open, on its way from a job to the executor.
struct OpenedLedger {
  std::unique_ptr<BlockStore> store;
  std::optional<ConfigBlock> config_block;
};

// Opens the channel's store and finds its configuration, on any thread. See BlockStore::Open for the errors.
base::Result<OpenedLedger> OpenLedger(base::FileSystem& files, base::KeyValueIndex& index, BlockStoreConfig store,
                                      const StopAsked& stop_asked = {});

template <typename T>
using Done = std::move_only_function<void(base::Result<T>)>;

// One executor; the disk is touched on the workers only, by one writer and any number of readers. Every `done` runs as
// an event of its own; destroying a handle, or the ledger, suppresses it (a commit goes on nevertheless). The file
// system and the index must outlive the workers' jobs.
class Ledger {
 public:
  // What recovery did is logged.
  Ledger(base::Environment environment, OpenedLedger opened, LedgerConfig config = {});
  // Opens the store and makes the ledger in one step. Blocks on the disk: call it at start.
  static base::Result<std::unique_ptr<Ledger>> Open(base::Environment environment, base::FileSystem& files,
                                                    base::KeyValueIndex& index, BlockStoreConfig store,
                                                    LedgerConfig config = {});
  ~Ledger();
  Ledger(const Ledger&) = delete;
  Ledger& operator=(const Ledger&) = delete;

  // Number of the next block. Everything below is durable; never falls. May be advertised.
  std::uint64_t height() const { return height_; }
  // Blocks below are not here: the chain began with a snapshot. 0 otherwise.
  std::uint64_t first_block() const { return first_block_; }
  // Header hash of block height - 1 (raw), what the next block must follow.
  const std::string& current_hash() const { return current_hash_; }
  // The latest configuration block below height(). Nothing if the chain is empty, or began with a snapshot after it.
  const std::optional<ConfigBlock>& config_block() const { return config_block_; }
  // A reader for jobs that read on their own. Only the blocks below height() are durable.
  const BlockReader& reader() const { return reader_; }

  // Appends a verified block: its number must be the height when its turn comes, its previous_hash
  // the current hash, its data hash right; else kInvalid. Commits happen one after the other in the order of the calls.
  // `done` with success: the block is durable and the height includes it.
  base::Handle Commit(msp::Block block, Done<void> done);
  // Appends like Commit, but tries again for as long as the handle lives. A full, read-only or slow disk stops the
  // height and nothing else: what is stored is served, and storing goes on when the disk takes blocks again. The caller
  // bounds the blocks that wait. Precondition: the block follows the one before.
  base::Handle Store(msp::Block block, base::Task stored);
  // Holds an error while the blocks of Store cannot be stored.
  const base::Result<void>& health() const { return health_; }
  // Replaces these three values of the LedgerConfig.
  void SetPauses(base::Duration first_retry, base::Duration last_retry, base::Duration slow_commit) {
    config_.first_retry = first_retry;
    config_.last_retry = last_retry;
    config_.slow_commit = slow_commit;
  }
  // Prepares the ledger for being opened again: commits that wait are dropped, and there must be no further ones.
  // `closed` runs as an event of its own when none is being written any more; once the ledger is destroyed then, its
  // folder is free.
  void Close(base::Task closed);

  // A serialised common.Block as stored (BlockStore says what that means for slot 2); kNotFound at and above the
  // height, and below the first block. Callers bound the number of reads that they have going.
  base::Handle ReadBlock(std::uint64_t number, Done<base::Bytes> done) const;
  // Blocks first to last, both included, as far as they exist: stops before the block that would make them more than
  // `max_bytes` and before one that cannot be read, but gives at least one or the error of the first. kNotFound if
  // `first` is not there.
  base::Handle ReadBlocks(std::uint64_t first, std::uint64_t last, std::size_t max_bytes,
                          Done<std::vector<base::Bytes>> done) const;
  base::Handle ReadBlockByHash(std::string header_hash, Done<base::Bytes> done) const;
  base::Handle ReadBlockByTransactionId(std::string id, Done<base::Bytes> done) const;

 private:
  struct PendingCommit {
    msp::Block block;
    std::shared_ptr<Done<void>> done;         // null inside when suppressed
    std::optional<base::SteadyTime> since{};  // set by Store

    bool is_kept() const { return since && *done; }
  };
  struct CommitResult {
    AppendOutcome outcome;
    std::uint64_t height = 0;
    std::string current_hash;
    std::optional<ConfigBlock> config_block;  // the last one among the appended
  };

  static CommitResult Append(BlockStore& store, const std::vector<msp::Block>& blocks);
  void WriteNext();
  void Written(CommitResult result);
  void TellClosed();
  void Stored(base::SteadyTime since);
  void Pause(const base::Error& error);
  void Watch();
  void SetHealth(base::Result<void> health);

  base::Environment environment_;
  LedgerConfig config_;
  const std::shared_ptr<BlockStore> store_;  // used by the one write job only
  const std::string channel_;
  const BlockReader reader_;
  const std::uint64_t first_block_;
  std::uint64_t height_;
  std::string current_hash_;
  std::optional<ConfigBlock> config_block_;
  std::vector<base::Gauge*> height_gauges_;  // Fabric has several names for one figure
  std::vector<base::Histogram*> durations_;
  base::Gauge& trouble_;

  std::deque<PendingCommit> waiting_;
  std::vector<PendingCommit> writing_;
  std::size_t storing_ = 0;     // the calls of Store that wait for their blocks
  std::uint64_t failures_ = 0;  // in a row
  bool is_paused_ = false;      // nothing is written until retry_ fires
  base::Result<void> health_;
  base::Handle retry_;
  base::Handle watch_;
  base::Task closed_;  // null unless it is being closed
  base::Lifetime lifetime_;
};

// The configuration block that the newest block of `store` names. Nothing if there is no block, none is named, or it
// lies before the first block.
base::Result<std::optional<ConfigBlock>> FindConfigBlock(const BlockStore& store);

}  // namespace grapevine::ledger
