// The blockchain of one channel, with an asynchronous interface for appending and reading blocks. Unlike Fabric's
// ledger it holds only the blocks; committer::Committer validates them afterwards and keeps the world state.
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
  // Commit fails with kExhausted while this many blocks are waiting or being written.
  std::size_t max_pending_commits = 1000;
  // Waiting blocks are written in groups of at most this size, so that they share one sync.
  std::size_t max_group_blocks = 64;
  std::size_t max_group_bytes = 8 * 1024 * 1024;
  // The pause between two attempts of Store doubles from the first value to the last.
  base::Duration first_retry = std::chrono::seconds(1);
  base::Duration last_retry = std::chrono::seconds(30);
  // health() reports an error if a block of Store takes longer than this to become durable, although nothing has
  // failed.
  base::Duration slow_commit = std::chrono::seconds(5);
};

// The newest configuration block of the chain.
struct ConfigBlock {
  std::uint64_t number = 0;
  base::Bytes block;  // serialised common.Block

  friend bool operator==(const ConfigBlock&, const ConfigBlock&) = default;
};

// The result of OpenLedger, from which a Ledger is constructed on the executor.
struct OpenedLedger {
  std::unique_ptr<BlockStore> store;
  std::optional<ConfigBlock> config_block;
};

// Opens the channel's block store and finds its newest configuration block. It blocks on the disk, and may run on any
// thread. The errors are those of BlockStore::Open, and kCorrupt if the configuration block cannot be found.
base::Result<OpenedLedger> OpenLedger(base::FileSystem& files, base::KeyValueIndex& index, BlockStoreConfig store,
                                      const StopAsked& stop_asked = {});

template <typename T>
using Done = std::move_only_function<void(base::Result<T>)>;

// Create it with Open, or call OpenLedger on a worker and pass the result to the constructor. Append blocks with Store
// or Commit. Call Close before destroying it if its folder is to be opened again.
//
// Use it on one executor. The disk is accessed only on worker threads, by one writer and any number of readers. Every
// `done` runs in a later event. Destroying the handle or the ledger cancels the callback, but not a write that has
// begun; a block whose handle is destroyed is still appended. The file system and the index must outlive the workers'
// jobs.
class Ledger {
 public:
  // Logs what recovery did when the store was opened.
  Ledger(base::Environment environment, OpenedLedger opened, LedgerConfig config = {});
  // Opens the store and constructs the ledger in one step. It blocks on the disk, so call it only at startup.
  static base::Result<std::unique_ptr<Ledger>> Open(base::Environment environment, base::FileSystem& files,
                                                    base::KeyValueIndex& index, BlockStoreConfig store,
                                                    LedgerConfig config = {});
  ~Ledger();
  Ledger(const Ledger&) = delete;
  Ledger& operator=(const Ledger&) = delete;

  // Returns the number of the next block. All blocks below it are durable and it never decreases, so it may be
  // advertised to other peers.
  std::uint64_t height() const { return height_; }
  // Returns the lowest block number that is stored. It is 0 unless the peer joined from a snapshot.
  std::uint64_t first_block() const { return first_block_; }
  // Returns the header hash of the last block as raw bytes, which the next block must have as its previous_hash.
  const std::string& current_hash() const { return current_hash_; }
  // Returns the newest configuration block. It is empty if the chain is empty, or starts from a snapshot after that
  // block.
  const std::optional<ConfigBlock>& config_block() const { return config_block_; }
  // Returns a reader for use in worker jobs. Only the blocks below height() are durable.
  const BlockReader& reader() const { return reader_; }

  // Appends a verified block, in the order of the calls. It fails with kInvalid unless the block's number, previous
  // hash and data hash are right when it is appended. When `done` reports success, the block is durable and height()
  // includes it.
  base::Handle Commit(msp::Block block, Done<void> done);
  // Appends like Commit, but retries after errors for as long as the handle exists. A full, read-only or slow disk only
  // stops the height from growing: stored blocks are still served, and writing resumes when the disk recovers. The
  // block must follow the previous one, and the caller must limit how many blocks wait.
  base::Handle Store(msp::Block block, base::Task stored);
  // Returns an error while the blocks passed to Store cannot be written, or take too long.
  const base::Result<void>& health() const { return health_; }
  // Drops the waiting blocks, so that the folder can be opened again; no more may be appended. `closed` runs in a later
  // event, once no write is in progress. Destroying the ledger after that releases the folder.
  void Close(base::Task closed);

  // Reads a serialised common.Block as it is stored, so its validation codes cannot be trusted (see BlockStore). It
  // fails with kNotFound at or above height(), and below first_block(). Callers must limit their concurrent reads.
  base::Handle ReadBlock(std::uint64_t number, Done<base::Bytes> done) const;
  // Reads the blocks from `first` to `last`, both included, as far as they exist. It stops before a block that would
  // exceed `max_bytes` or cannot be read, but always yields the first block or its error. That error is kNotFound if
  // the block is not stored.
  base::Handle ReadBlocks(std::uint64_t first, std::uint64_t last, std::size_t max_bytes,
                          Done<std::vector<base::Bytes>> done) const;

  // Runs `job` on a worker, where it may use the store only through a BlockMaintenance. Close waits for the job, which
  // runs even if the handle is destroyed.
  template <typename T>
  base::Handle Maintain(std::function<base::Result<T>(BlockStore&)> job, Done<T> done) {
    const auto result = std::make_shared<base::Result<T>>();
    return RunMaintenance([result, job = std::move(job)](BlockStore& store) { *result = job(store); },
                          [result, done = std::move(done)]() mutable { done(std::move(*result)); });
  }

 private:
  struct PendingCommit {
    msp::Block block;
    std::shared_ptr<Done<void>> done;         // holds an empty function once the handle is destroyed
    std::optional<base::SteadyTime> since{};  // set by Store

    // Returns whether the block is retried after an error: it came from Store, and its handle still exists.
    bool is_kept() const { return since && *done; }
  };
  struct CommitResult {
    AppendOutcome outcome;
    std::uint64_t height = 0;
    std::string current_hash;
    std::optional<ConfigBlock> config_block;  // the last one among the appended blocks
  };

  static CommitResult Append(BlockStore& store, const std::vector<msp::Block>& blocks);
  base::Handle RunMaintenance(std::function<void(BlockStore&)> job, base::Task done);
  void WriteNext();
  void Written(CommitResult result);
  void TellClosed();
  void Stored(base::SteadyTime since);
  void Pause(const base::Error& error);
  void Watch();
  void SetHealth(base::Result<void> health);

  base::Environment environment_;
  LedgerConfig config_;
  const std::shared_ptr<BlockStore> store_;  // used only by worker jobs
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
  std::size_t storing_ = 0;      // the calls of Store that wait for their blocks
  std::size_t maintaining_ = 0;  // the unfinished jobs of Maintain
  std::uint64_t failures_ = 0;   // consecutive failed writes
  bool is_paused_ = false;       // nothing is written until retry_ fires
  base::Result<void> health_;
  base::Handle retry_;
  base::Handle watch_;
  base::Task closed_;  // null unless it is being closed
  base::Lifetime lifetime_;
};

// Returns the configuration block that the newest block of `store` refers to. It is empty if the store has no block,
// the newest refers to none, or the configuration block lies before the store's first block.
base::Result<std::optional<ConfigBlock>> FindConfigBlock(const BlockStore& store);

}  // namespace grapevine::ledger
