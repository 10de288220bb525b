// The world state of one channel on disk, with what was judged of each block and the history of the public keys.
//
// How a follower of the ledger uses it: Open; if the savepoint does not belong to the chain (Savepoint), Clear; then
// take the blocks behind the savepoint in order, ApplyBlock each to a MemoryState that lies over the store, and Write
// one or several at a time. A crash loses at most what was written without sync: the savepoint tells where to go on.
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

// The last block whose changes the state contains. It belongs to a chain that has a block of this number with this
// header hash; otherwise the state is that of another chain, or of blocks that were lost.
struct Savepoint {
  std::uint64_t block = 0;
  std::string block_hash;
  std::string commit_hash;  // empty if there is none

  friend bool operator==(const Savepoint&, const Savepoint&) = default;
};

// What the state made of a block: slots 2 and 4 of its metadata.
struct BlockVerdict {
  std::string codes;        // one byte per transaction
  std::string commit_hash;  // empty if there is none
};

// All calls may take long: from a worker job, or at start. Reading: any thread, also while blocks are written, which
// then are seen completely or not at all by each call. Writing: one thread at a time. kCorrupt says that the state must
// be built anew from the blocks: Clear.
class StateStore final : public StateReader {
 public:
  // `index` holds nothing else and must outlive the store.
  explicit StateStore(base::KeyValueIndex& index) : index_(index) {}

  // Marks an empty index as a state store. Before anything else; kCorrupt if it holds something else, or a state that
  // was being cleared.
  base::Result<void> Open();
  // Nothing before the first block.
  base::Result<std::optional<Savepoint>> ReadSavepoint() const;
  // All or none; `blocks` follow the savepoint without gaps. `sync`: they survive a crash once this has succeeded.
  // After an error it is unknown whether they were written: Open, and go on behind the savepoint. `batch` has further
  // changes that are written with them, to keys that the store itself does not use.
  base::Result<void> Write(std::span<const BlockChanges> blocks, bool sync, base::IndexBatch batch = {});
  // Adds a part of a snapshot, in any order, to a new store whose state begins with that snapshot instead of block 0.
  // Before FinishSnapshot they are no state, and the store does not open again.
  base::Result<void> AddSnapshot(const SnapshotPart& part);
  // All parts are there: durably the state after the block of `savepoint`.
  base::Result<void> FinishSnapshot(const Savepoint& savepoint);
  // Removes everything; then the store is as new.
  base::Result<void> Clear();

  base::Result<std::optional<StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override;
  base::Result<void> Scan(base::ByteView name_space, base::ByteView start, base::ByteView end,
                          const std::function<bool(base::ByteView key, const StoredValue&)>& visit) const override;
  base::Result<std::vector<ExpiringKey>> ExpiringAt(std::uint64_t block) const override;
  base::Result<bool> MayHaveMetadata(base::ByteView name_space) const override;

  // Visits the keys of all namespaces, both ascending, until `visit` returns false. They are those of one moment, even
  // if blocks are written meanwhile; returns which. kNotFound before the first block. `visit` must not use the store.
  base::Result<Savepoint> ScanAll(
      const std::function<bool(base::ByteView name_space, base::ByteView key, const StoredValue&)>& visit) const;

  // Nothing above the savepoint.
  base::Result<std::optional<BlockVerdict>> VerdictOf(std::uint64_t block) const;
  // Visits the valid transactions that wrote or deleted a public key, newest first, until `visit` returns false. What
  // they wrote is in their blocks.
  base::Result<void> HistoryOf(base::ByteView name_space, base::ByteView key,
                               const std::function<bool(const Version&)>& visit) const;
  // Visits like HistoryOf, without the transactions that come after `newest`.
  base::Result<void> HistoryFrom(base::ByteView name_space, base::ByteView key, const Version& newest,
                                 const std::function<bool(const Version&)>& visit) const;

  // What came with a snapshot, until `visit` returns false: ids behind `after`, ascending by length, then bytewise;
  // packages of a chaincode, newest first.
  base::Result<bool> HasSnapshotId(base::ByteView transaction_id) const;
  base::Result<void> ScanSnapshotIds(base::ByteView after, const std::function<bool(base::ByteView id)>& visit) const;
  base::Result<void> ScanSnapshotCollections(base::ByteView chaincode,
                                             const std::function<bool(const CollectionPackage&)>& visit) const;

 private:
  base::KeyValueIndex& index_;
};

}  // namespace grapevine::state
