// The world state of one channel on disk, together with each block's validation results and the history of the public
// keys.
//
// To use it, call Open and ReadSavepoint. If the savepoint is not a block of the chain, call Clear. Then take the
// blocks after the savepoint in order, apply each with ApplyBlock to a MemoryState on top of the store, and Write them
// singly or in groups. A crash loses at most the writes without sync, and the savepoint says where to continue.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "state/snapshot_part.h"
#include "state/state_reader.h"
#include "state/update_batch.h"

namespace grapevine::state {

// The last block whose changes the state contains. If the chain has no block with this number and header hash, the
// state belongs to another chain, or to blocks that were lost.
struct Savepoint {
  std::uint64_t block = 0;
  std::string block_hash;
  std::string commit_hash;  // empty if there is none

  friend bool operator==(const Savepoint&, const Savepoint&) = default;
};

// The validation results of a block, which Fabric keeps in slots 2 and 4 of its metadata.
struct BlockVerdict {
  std::string codes;        // one validation code per transaction
  std::string commit_hash;  // empty if there is none
};

// All calls block on the disk, so make them from a worker job or at startup. Any thread may read, also during a write;
// each call sees a block's changes completely or not at all. Only one thread at a time may write. kCorrupt means that
// the state must be cleared and rebuilt from the blocks.
class StateStore final : public StateReader {
 public:
  // `index` must hold nothing else, and must outlive the store.
  explicit StateStore(base::KeyValueIndex& index) : index_(index) {}

  // Checks the format, or marks an empty index as a state store. Call it first. It fails with kCorrupt if the index
  // holds something else, or a state whose clearing or import was interrupted.
  base::Result<void> Open();
  // Returns nullopt if no block has been written.
  base::Result<std::optional<Savepoint>> ReadSavepoint() const;
  // Writes the blocks' changes atomically. They must follow the savepoint without gaps. With `sync`, they survive a
  // crash once this has succeeded. After an error it is unknown whether they were written: call Open, and continue
  // after the savepoint. `batch` may hold further changes to write with them, to keys that the store does not use.
  base::Result<void> Write(std::span<const BlockChanges> blocks, bool sync, base::IndexBatch batch = {});
  // Adds one part of a snapshot to a new store, whose state then starts from that snapshot instead of block 0. Parts
  // may come in any order. Until FinishSnapshot the state is incomplete, and the store cannot be opened again.
  base::Result<void> AddSnapshot(const SnapshotPart& part);
  // Completes the import, which durably becomes the state after the block of `savepoint`.
  base::Result<void> FinishSnapshot(const Savepoint& savepoint);
  // Removes everything, and leaves an open, empty store.
  base::Result<void> Clear();

  base::Result<std::optional<StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override;
  base::Result<void> Scan(base::ByteView name_space, base::ByteView start, base::ByteView end,
                          const std::function<bool(base::ByteView key, const StoredValue&)>& visit) const override;
  base::Result<std::vector<ExpiringKey>> ExpiringAt(std::uint64_t block) const override;
  base::Result<bool> MayHaveMetadata(base::ByteView name_space) const override;

  // Visits all keys in order of namespace and key, and returns the savepoint of the state that it saw. It sees the
  // state of one moment, even if blocks are written meanwhile. `visit` must not use the store. The result is kNotFound
  // if no block has been written, and also if `visit` stops the scan by returning false.
  base::Result<Savepoint> ScanAll(
      const std::function<bool(base::ByteView name_space, base::ByteView key, const StoredValue&)>& visit) const;

  // Returns a block's validation results, or nullopt for a block above the savepoint.
  base::Result<std::optional<BlockVerdict>> VerdictOf(std::uint64_t block) const;
  // Returns those of up to `count` blocks from `first` on. It ends before a block for which VerdictOf has none, or
  // for which VerdictOf would fail.
  base::Result<std::vector<BlockVerdict>> VerdictsFrom(std::uint64_t first, std::size_t count) const;
  // Visits the valid transactions that wrote or deleted a public key, newest first, until `visit` returns false. The
  // values that they wrote are in their blocks.
  base::Result<void> HistoryOf(base::ByteView name_space, base::ByteView key,
                               const std::function<bool(const Version&)>& visit) const;
  // Works like HistoryOf, but skips the transactions after `newest`.
  base::Result<void> HistoryFrom(base::ByteView name_space, base::ByteView key, const Version& newest,
                                 const std::function<bool(const Version&)>& visit) const;

  // These read what was imported from a snapshot, and the scans stop when `visit` returns false. Transaction ids are
  // visited after `after`, ordered by length and then bytewise. A chaincode's collection configurations are visited
  // newest first.
  base::Result<bool> HasSnapshotId(base::ByteView transaction_id) const;
  base::Result<void> ScanSnapshotIds(base::ByteView after, const std::function<bool(base::ByteView id)>& visit) const;
  base::Result<void> ScanSnapshotCollections(base::ByteView chaincode,
                                             const std::function<bool(const CollectionPackage&)>& visit) const;

 private:
  base::KeyValueIndex& index_;
};

}  // namespace grapevine::state
