// Keys and values of the block index, as Fabric's tools expect them (docs/protocol/ledger.md#index).
//
// One index serves all channels of a node: each key begins with the channel's name and a zero byte.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"
#include "crypto/hash.h"
#include "ledger/block.h"

namespace grapevine::ledger {

// Where a record begins: the position of its length.
struct RecordLocation {
  std::uint64_t file = 0;
  std::uint64_t offset = 0;

  friend auto operator<=>(const RecordLocation&, const RecordLocation&) = default;
};

// How far the block files are known to be durable: everything before this position was synced.
struct BlockFilesInfo {
  std::uint64_t latest_file = 0;
  std::uint64_t latest_file_size = 0;
  std::uint64_t last_block = 0;
  bool no_blocks = true;

  friend bool operator==(const BlockFilesInfo&, const BlockFilesInfo&) = default;
};

// Where a transaction id was found first.
struct TransactionLocation {
  std::uint64_t block = 0;
  std::uint64_t index = 0;           // within the block
  std::int32_t validation_code = 0;  // what slot 2 says; not verified

  friend bool operator==(const TransactionLocation&, const TransactionLocation&) = default;
};

// Where a transaction is in the block files, with the varint of its length before it.
struct TransactionExtent {
  RecordLocation begin;
  std::uint64_t size = 0;
  std::optional<std::uint32_t> checksum{};  // Releases up to 0.3 wrote none.
};

// What the index has about a block. Releases up to 0.3 wrote only the location.
struct BlockEntry {
  RecordLocation location;
  std::optional<std::uint32_t> checksum{};
  std::uint64_t body_bytes = 0;
  std::string header_hash{};
};

// Order-preserving encoding of integers: count of significant bytes, then these, big-endian.
void AppendOrderPreserving(std::string& out, std::uint64_t value);
std::optional<std::uint64_t> TakeOrderPreserving(base::ByteView& in);

// One channel's part of the index. Reading: any thread. The index must outlive it.
class BlockIndex {
 public:
  BlockIndex(base::KeyValueIndex& index, const std::string& channel) : index_(index), prefix_(channel + '\0') {}

  // Marks a new index with the format that Go peers write, and refuses one of another format.
  base::Result<void> CheckFormat();

  // Each is nothing if the index does not know it; kCorrupt if the value does not decode.
  base::Result<std::optional<BlockFilesInfo>> FilesInfo() const;
  base::Result<std::optional<std::uint64_t>> LastIndexed() const;
  base::Result<std::optional<std::uint64_t>> RebuiltTo() const;
  base::Result<std::optional<RecordLocation>> FindBlock(std::uint64_t number) const;
  base::Result<std::optional<RecordLocation>> FindBlock(base::ByteView header_hash) const;
  base::Result<std::optional<TransactionExtent>> FindExtent(std::uint64_t block, std::uint64_t index) const;
  base::Result<std::optional<BlockEntry>> FindEntry(std::uint64_t number) const;
  // Returns the entries of the blocks from `first` to `last`, as far as they have checksums and their records follow
  // each other in one file. The last entry is at most the one whose record reaches `max_bytes`.
  base::Result<std::vector<BlockEntry>> FindAdjacentEntries(std::uint64_t first, std::uint64_t last,
                                                            std::size_t max_bytes) const;
  // Returns the number of the block with this hash. Releases up to 0.3 wrote none.
  base::Result<std::optional<std::uint64_t>> FindBlockNumber(base::ByteView header_hash) const;
  // Returns the codes with which the block was stored. It fails with kInvalid if it had other transactions.
  base::Result<std::string> FindCodes(const BlockView& block) const;
  // Returns the serialised copy of the newest configuration block, without which a channel could not fetch any block.
  base::Result<std::optional<std::string>> SpareConfigBlock() const;
  // Returns the file whose entries describe its repaired draft, until that has been renamed.
  base::Result<std::optional<std::uint64_t>> RepairedFile() const;
  // The occurrence in the lowest block below `height`.
  base::Result<std::optional<TransactionLocation>> FindTransaction(base::ByteView id, std::uint64_t height) const;
  // Each id of the transactions in blocks below `height` once, ascending by length, then bytewise, until `visit`
  // returns false; it must not use the index.
  base::Result<void> ScanTransactionIds(std::uint64_t height,
                                        const std::function<bool(base::ByteView id)>& visit) const;
  // Visits likewise the ids that have Fabric's 64 characters and begin with `beginning`.
  base::Result<void> FindTransactionIds(std::uint64_t height, base::ByteView beginning,
                                        const std::function<bool(base::ByteView id)>& visit) const;

  // Adds all entries of one block to `batch`; slot 2 of its metadata must have one code per transaction.
  void AddBlock(base::IndexBatch& batch, const BlockView& block, RecordLocation location) const;
  // Adds `info`, and the number of its last block as the last indexed one.
  void SetInfo(base::IndexBatch& batch, const BlockFilesInfo& info) const;
  // Adds the last block that an unfinished rebuild has indexed, or without one removes that record. Fabric has none.
  void SetRebuiltTo(base::IndexBatch& batch, std::optional<std::uint64_t> block) const;
  void SetSpareConfigBlock(base::IndexBatch& batch, std::string block) const;
  void SetRepairedFile(base::IndexBatch& batch, std::optional<std::uint64_t> file) const;
  base::Result<void> Write(const base::IndexBatch& batch, bool sync) { return index_.Write(batch, sync); }

 private:
  base::Result<std::optional<std::uint64_t>> FindNumber(const std::string& key) const;
  base::Result<std::optional<RecordLocation>> FindLocation(const std::string& key) const;
  std::string Key(base::ByteView key) const { return prefix_ + std::string(key); }
  base::Result<void> ScanIdKeys(base::ByteView key_prefix, std::uint64_t height,
                                const std::function<bool(base::ByteView id)>& visit) const;
  std::string IdKey(base::ByteView transaction, std::uint64_t block, std::uint64_t index) const;
  std::string NumberKey(char kind, std::uint64_t number) const;

  base::KeyValueIndex& index_;
  std::string prefix_;
};

}  // namespace grapevine::ledger
