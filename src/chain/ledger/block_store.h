// The blocks of one channel on disk, in Fabric's block file format, with their index (docs/protocol/ledger.md). All
// calls block on the disk; ledger.h has the asynchronous interface that protocol code uses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"
#include "ledger/block_files.h"
#include "ledger/block_index.h"
#include "ledger/block_recovery.h"
#include "ledger/chain_start.h"
#include "msp/block.h"

namespace grapevine::ledger {

class BlockMaintenance;
struct BlockRun;
struct StoreSharing;

struct BlockStoreConfig {
  std::string folder;   // holds this channel's block files, and is created if missing
  std::string channel;  // the prefix of the channel's keys in the index
  BlockFilesLimits limits;
  // Says where a new store begins if the peer joins from a snapshot. An existing store ignores it.
  ChainStart start;
  // Set this if damaged blocks get repaired, as by a node. Opening then keeps a damaged last block instead of dropping
  // it, and accepts short and missing files, so the height does not fall.
  bool keeps_damaged_blocks = false;
};

// Returns whether a read has failed because its block is damaged. The index and the world state are not at fault then.
bool IsBlockDamage(const base::Error& error);

// Reads blocks through the index, and checks each against its checksum there. It is a value that may be copied into
// worker jobs and used on any thread, also while blocks are being appended. The file system and the index must outlive
// it.
class BlockReader {
 public:
  BlockReader(base::FileSystem& files, base::KeyValueIndex& index, const BlockStoreConfig& config);

  // Returns a serialised common.Block. It fails with kNotFound if the store does not have the block, and with kCorrupt
  // if the block is damaged. A node then repairs it.
  base::Result<base::Bytes> Read(std::uint64_t number) const;
  // Reads block `first` and following ones up to `last`, and stops at the latest when it has `max_bytes`. Only the
  // error of the first block is returned, as by Read. The type is internal to the libraries (block_run.h).
  base::Result<BlockRun> ReadRun(std::uint64_t first, std::uint64_t last, std::size_t max_bytes) const;
  base::Result<base::Bytes> ReadByHash(base::ByteView header_hash) const;
  // Returns the lowest block below `height` that has a transaction with this id.
  base::Result<base::Bytes> ReadByTransactionId(base::ByteView id, std::uint64_t height) const;
  // Reads one serialised common.Envelope without the rest of its block. The errors are those of Read.
  base::Result<base::Bytes> ReadTransaction(std::uint64_t block, std::uint64_t index) const;
  // Reads the hashes of a block without its transactions. The errors are those of Read.
  base::Result<BlockHashes> ReadHashes(std::uint64_t number) const;
  // Returns where the transaction is, or kNotFound if no block below `height` has it.
  base::Result<TransactionLocation> FindTransaction(base::ByteView id, std::uint64_t height) const;
  // Calls BlockIndex::ScanTransactionIds.
  base::Result<void> ScanTransactionIds(std::uint64_t height,
                                        const std::function<bool(base::ByteView id)>& visit) const {
    return index_.ScanTransactionIds(height, visit);
  }
  base::Result<void> FindTransactionIds(std::uint64_t height, base::ByteView beginning,
                                        const std::function<bool(base::ByteView id)>& visit) const {
    return index_.FindTransactionIds(height, beginning, visit);
  }

  // Reads a note: a short text that another component keeps in a file of this name in the block folder. It exists as
  // long as the blocks do, whatever is deleted elsewhere. A missing note reads as empty.
  base::Result<std::string> ReadNote(const std::string& name) const;
  // Writes a note durably. Only one thread at a time may write a given name.
  base::Result<void> WriteNote(const std::string& name, base::ByteView text) const;

  // These serve a component that keeps a longer file in the block folder.
  base::FileSystem& files() const { return *files_; }
  const std::string& folder() const { return folder_; }

  const BlockIndex& index() const { return index_; }
  // Returns what the readers of one store share with its maintenance. The type is internal to the libraries.
  StoreSharing& sharing() const { return *sharing_; }

 private:
  friend class BlockMaintenance;
  using Visitor = std::function<void(const BlockView& block, const BlockEntry& entry)>;

  base::Result<BlockEntry> FindEntry(std::uint64_t number) const;
  // Returns the sound blocks that one read of a file yields, which may be none.
  BlockRun ReadAdjacent(std::uint64_t first, std::uint64_t last, std::size_t max_bytes) const;
  // Passes the block to `visit` if it is sound, and otherwise records its damage.
  base::Result<void> Visit(std::uint64_t number, const Visitor& visit) const;
  base::Result<void> VisitOnce(std::uint64_t number, const Visitor& visit) const;
  base::Result<std::uint64_t> FindNumber(base::ByteView header_hash) const;

  base::FileSystem* files_;
  BlockIndex index_;
  std::string folder_;
  std::uint64_t max_record_bytes_;
  std::shared_ptr<StoreSharing> sharing_;
};

struct AppendOutcome {
  std::size_t appended = 0;          // This many of the blocks are durable.
  std::optional<base::Error> error;  // says why the next block was not appended
};

// Appends blocks, and holds the lock on the folder while it exists. Call Open, then Append; reader() gives access to
// the stored blocks. Use it from one worker job at a time, or at startup. The file system and the index must outlive
// it.
//
// Block metadata is stored as received. The exception is the transactions filter (slot 2): unless it already has one
// validation code per transaction, it is filled with NOT_VALIDATED (254). This peer keeps its own validation results
// elsewhere, so the stored codes are at best another peer's claim. The file `grapevine_unvalidated` in the folder tells
// operators and `ledger info` so.
class BlockStore {
 public:
  // Opens or creates the store and recovers it (block_recovery.h), which takes minutes if the index has lost many
  // blocks. It fails with kUnavailable if another process has the folder, and with kCorrupt, naming the file, offset
  // and remedy, if the files are damaged. The blocks are unchanged in these cases.
  static base::Result<std::unique_ptr<BlockStore>> Open(base::FileSystem& files, base::KeyValueIndex& index,
                                                        BlockStoreConfig config, const StopAsked& stop_asked = {});

  // Appends the blocks in order, after checking the number, previous hash and data hash of each. Blocks that go into
  // the same file share one sync. After an error the store ends with the last appended block, and a later call may
  // succeed, for example once disk space has been freed.
  AppendOutcome Append(std::span<const msp::Block> blocks);
  AppendOutcome Append(std::span<const base::Bytes> serialized) {
    return Append(std::vector<msp::Block>(serialized.begin(), serialized.end()));
  }

  const std::string& channel() const { return config_.channel; }
  std::uint64_t first_block() const { return config_.start.first_block; }
  // Returns the number of the next block. All blocks below it are durable.
  std::uint64_t height() const { return files_state_.height; }
  // Returns the header hash of the last block. In an empty store it is the previous hash that the first block must
  // have, which is empty for block 0.
  const std::string& current_hash() const { return files_state_.current_hash; }
  // Returns what the last recovery did.
  const RecoveryReport& recovery() const { return files_state_.report; }
  BlockReader reader() const { return reader_; }

 private:
  friend class BlockMaintenance;
  struct Group;

  BlockStore(base::FileSystem& files, base::KeyValueIndex& index, BlockStoreConfig config,
             std::unique_ptr<base::FolderLock> lock);
  base::Result<void> Recover(const StopAsked& stop_asked = {});
  base::Result<void> PrepareFolder();
  base::Result<void> OpenCurrentFile();
  base::Result<void> Roll();
  base::Result<void> AddToGroup(Group& group, const msp::Block& block);
  base::Result<void> WriteRecords(Group& group);
  base::Result<void> WriteGroup(Group& group);
  std::unexpected<base::Error> Drop(Group& group, const base::Error& error);
  bool AlreadyStored(const msp::Block& block) const;
  base::Result<void> AppendAll(std::span<const msp::Block> blocks);

  base::FileSystem& files_;
  BlockStoreConfig config_;
  BlockIndex block_index_;
  BlockReader reader_;
  std::unique_ptr<base::FolderLock> lock_;
  std::unique_ptr<base::File> file_;  // the newest block file, open for appending
  RecoveredFiles files_state_;
  bool needs_recovery_ = false;  // a failure left files or index in an unknown state
};

// A file of this name marks a folder in which the blocks' validation codes were not written by this peer.
inline constexpr const char* kUnvalidatedMark = "grapevine_unvalidated";

}  // namespace grapevine::ledger
