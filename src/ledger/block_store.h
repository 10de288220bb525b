// The durable chain of one channel: Fabric's block files with their index (docs/protocol/ledger.md).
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

struct BlockStoreConfig {
  std::string folder;   // holds this channel's block files; made if missing
  std::string channel;  // prefix of its keys in the index
  BlockFilesLimits limits;
  // The beginning of a new store that starts after a snapshot. An existing store keeps its own.
  ChainStart start;
};

// Reads blocks through the index. A value: copy it into jobs, any thread, also while the writer appends. The file
// system and the index must outlive it.
class BlockReader {
 public:
  BlockReader(base::FileSystem& files, base::KeyValueIndex& index, const BlockStoreConfig& config);

  // A serialised common.Block. kNotFound if the store does not have it; kCorrupt if the files and the index contradict
  // each other.
  base::Result<base::Bytes> Read(std::uint64_t number) const;
  base::Result<base::Bytes> ReadByHash(base::ByteView header_hash) const;
  // The lowest block below `height` with a transaction of this id.
  base::Result<base::Bytes> ReadByTransactionId(base::ByteView id, std::uint64_t height) const;
  // Reads one serialised common.Envelope without the rest of its block. The errors are those of Read.
  base::Result<base::Bytes> ReadTransaction(std::uint64_t block, std::uint64_t index) const;
  // kNotFound if no block below `height` has it.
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

  // A short text that others keep beside the blocks, in a file of this name: it is there as long as they are, whatever
  // happens elsewhere on the disk. Empty if there is none.
  base::Result<std::string> ReadNote(const std::string& name) const;
  // Durable. One thread at a time for each name.
  base::Result<void> WriteNote(const std::string& name, base::ByteView text) const;

 private:
  base::Result<base::Bytes> ReadAt(RecordLocation location, std::optional<std::uint64_t> number) const;

  base::FileSystem* files_;
  BlockIndex index_;
  std::string folder_;
  std::uint64_t max_record_bytes_;
};

struct AppendOutcome {
  std::size_t appended = 0;          // so many of the blocks are durable
  std::optional<base::Error> error;  // why the one after them is not
};

// The writer, and the owner of the folder while it lives. All methods block on the disk: call them from one worker job
// at a time, or at start.
//
// What it stores of a block: slots of the metadata as received, except that slot 2 gets one code "not validated" (254)
// per transaction unless it has one code per transaction already. What a node knows of them is kept elsewhere, so slot
// 2 of any block here is another peer's claim at best: the file `grapevine_unvalidated` in the folder says so, to
// people and to `ledger info`.
class BlockStore {
 public:
  // Opens or creates the store and recovers it (block_recovery.h), for minutes if the index has lost many blocks.
  // Errors: kUnavailable if another process has it, kCorrupt with file, offset and what to do; then nothing was
  // changed.
  static base::Result<std::unique_ptr<BlockStore>> Open(base::FileSystem& files, base::KeyValueIndex& index,
                                                        BlockStoreConfig config, const StopAsked& stop_asked = {});

  // Appends blocks in order, each checked first: number == height, previous_hash == current hash, data hash.
  // They share one sync as far as they share a file. After an error the store is as it was behind the last appended
  // block, and later calls may succeed (space was made, the disk is back).
  AppendOutcome Append(std::span<const msp::Block> blocks);
  AppendOutcome Append(std::span<const base::Bytes> serialized) {
    return Append(std::vector<msp::Block>(serialized.begin(), serialized.end()));
  }

  const std::string& channel() const { return config_.channel; }
  std::uint64_t first_block() const { return config_.start.first_block; }
  // Number of the next block; everything below is durable.
  std::uint64_t height() const { return files_state_.height; }
  // Header hash of block height - 1; before the first block, what that must follow (empty for block 0).
  const std::string& current_hash() const { return files_state_.current_hash; }
  // What happened at the last recovery.
  const RecoveryReport& recovery() const { return files_state_.report; }
  BlockReader reader() const { return {files_, index_, config_}; }

 private:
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
  base::KeyValueIndex& index_;
  BlockStoreConfig config_;
  BlockIndex block_index_;
  std::unique_ptr<base::FolderLock> lock_;
  std::unique_ptr<base::File> file_;  // the latest one, for appending
  RecoveredFiles files_state_;
  bool needs_recovery_ = false;  // a failure left files or index in an unknown state
};

// Name of the file that marks a folder whose blocks nobody here has validated.
inline constexpr const char* kUnvalidatedMark = "grapevine_unvalidated";

}  // namespace grapevine::ledger
