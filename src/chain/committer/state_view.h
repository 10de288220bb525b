// StateView is a read-only view of a channel's committed state: the validated blocks and the world state that results
// from them. Endorsement, queries and private data read through it.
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
#include "base/result.h"
#include "committer/snapshot_info.h"
#include "ledger/block.h"
#include "ledger/block_index.h"
#include "ledger/block_run.h"
#include "state/state_reader.h"
#include "validation/key_change.h"

namespace grapevine::query {
struct IndexRange;
}  // namespace grapevine::query

namespace grapevine::committer {

class PrivateCursor;
struct OpenState;

// A private value that this peer holds.
struct PrivateValue {
  std::string value;
  state::Version version;  // equals the version of the hashed key, unless the value is outdated
};

// A private key-value pair as all peers of the channel know it: by its hashes.
struct HashedKey {
  std::string key_hash;
  std::string value_hash;
  std::uint64_t block = 0;  // the block of the transaction that wrote it last
  std::uint64_t transaction = 0;
};

// Shows the blocks below height(). Its world state may include a few later blocks, unless the view comes from Freeze.
// Get one on the executor from a GetStateView, and pass it to the worker job that reads it. ValidatedBlocks is the main
// implementation.
//
// Use it on one thread at a time. All calls may block on the disk, and fail with kUnavailable while the state is not
// open.
class StateView : public state::StateReader {
 public:
  virtual bool is_open() const { return true; }
  virtual std::uint64_t height() const = 0;
  // Returns the number of the first block that can be read. It is 0 unless the peer joined from a snapshot.
  virtual std::uint64_t first_block() const { return 0; }
  // Returns the snapshot from which the peer joined. It is null if there is none, or while the state is not open.
  virtual const SnapshotInfo* beginning() const { return nullptr; }
  // Returns a view of the newest state that does not change any more. Holding it does not delay validation.
  virtual base::Result<std::shared_ptr<const StateView>> Freeze() const = 0;

  // These read a serialised common.Block with this peer's validation codes and commit hash. They fail with kNotFound if
  // no validated block matches, and with kInvalid for a transaction from before the snapshot. If several transactions
  // have the same id, the first one counts.
  virtual base::Result<base::Bytes> Read(std::uint64_t number) const = 0;
  virtual base::Result<base::Bytes> ReadByHash(base::ByteView header_hash) const = 0;
  virtual base::Result<base::Bytes> ReadByTransactionId(base::ByteView id) const = 0;
  // Reads a run of validated blocks as BlockReader::ReadRun does, with their codes and commit hashes. Unless a derived
  // class has a faster way, it calls Read for each.
  virtual base::Result<ledger::BlockRun> ReadRun(std::uint64_t first, std::uint64_t last, std::size_t max_bytes) const;
  // Reads the hashes of a validated block, with the errors of Read. A derived class may do without the block.
  virtual base::Result<ledger::BlockHashes> ReadHashes(std::uint64_t number) const {
    return ledger::HashesOf(Read(number));
  }
  // Finds the first transaction with this id, or fails with kNotFound if no validated block has it.
  virtual base::Result<ledger::TransactionLocation> FindTransaction(base::ByteView id) const = 0;
  // Works like FindTransaction, but the result has this peer's validation code. The errors are those of
  // ReadByTransactionId, which is called unless a derived class can do without the block.
  virtual base::Result<ledger::TransactionLocation> FindValidated(base::ByteView id) const;
  // Reads the serialised common.Envelope at a location from FindValidated. A derived class may do without the block.
  virtual base::Result<base::Bytes> ReadEnvelope(const ledger::TransactionLocation& location) const;
  // Returns whether a valid or invalid transaction with this id exists, in a block or in the snapshot.
  virtual base::Result<bool> HasTransaction(base::ByteView id) const = 0;

  // Lists up to `max` valid transactions that wrote or deleted a public key, newest first.
  virtual base::Result<std::vector<state::Version>> VersionsOf(base::ByteView chaincode, base::ByteView key,
                                                               std::size_t max) const = 0;
  // Reads from their blocks what these transactions did to the key.
  virtual base::Result<std::vector<validation::KeyChange>> ReadChanges(base::ByteView chaincode, base::ByteView key,
                                                                       std::span<const state::Version> versions) const;
  // This overload stops once the values exceed `max_bytes`.
  base::Result<std::vector<validation::KeyChange>> ReadChanges(base::ByteView chaincode, base::ByteView key,
                                                               std::span<const state::Version> versions,
                                                               std::size_t max_bytes) const;
  // Returns what ReadKeyHistory returns with its default limits.
  virtual base::Result<validation::KeyHistory> ReadHistory(base::ByteView chaincode, base::ByteView key) const;

  // Lists the chaincodes that `_lifecycle` or the legacy lifecycle has defined, in order of name.
  virtual base::Result<std::vector<std::string>> Chaincodes() const = 0;
  // Returns the chaincode's serialised protos.CollectionConfigPackage that applies to the transactions of `block`, or
  // the newest one if `block` is above the height. It is empty if there is none.
  virtual base::Result<std::string> CollectionsFor(base::ByteView chaincode, std::uint64_t block) const = 0;
  // Returns the collection's key with this hash, or nullopt if there is none.
  base::Result<std::optional<HashedKey>> KeyOf(base::ByteView chaincode, base::ByteView collection,
                                               base::ByteView key_hash) const;
  // Lists up to `max` keys of a collection in order of hash, starting after the hash `after`.
  base::Result<std::vector<HashedKey>> KeysOf(base::ByteView chaincode, base::ByteView collection,
                                              const std::string& after, std::size_t max) const;
  // Returns true if the validated block is known neither to touch nor to define a collection. False means that it may.
  virtual bool IsPublic(std::uint64_t /*number*/) const { return false; }

  // Returns the newest value that this peer holds for an existing private key, or nullopt if it holds none. Only
  // privatestore::HeldState holds private values.
  virtual base::Result<std::optional<PrivateValue>> ReadPrivate(base::ByteView /*chaincode*/,
                                                                base::ByteView /*collection*/,
                                                                base::ByteView /*key*/) const {
    return std::nullopt;
  }
  // Fails with kUnavailable if this peer is outside the collection, and so lacks rows that a client of the organisation
  // `caller` may expect. Call it before a query.
  virtual base::Result<void> CheckPrivateQuery(base::ByteView /*chaincode*/, base::ByteView /*collection*/,
                                               const std::string& /*caller*/) const {
    return {};
  }
  // Visits the private values that this peer holds, as Scan does. It fails with kUnavailable if a live key of the
  // collection lacks its value, and omits that key if its loss is accepted.
  using VisitPrivate = std::function<bool(base::ByteView key, base::ByteView value)>;
  virtual base::Result<void> ScanPrivate(base::ByteView /*chaincode*/, base::ByteView /*collection*/,
                                         base::ByteView /*start*/, base::ByteView /*end*/,
                                         const VisitPrivate& /*visit*/) const {
    return {};
  }

  // Returns the database of a view that Freeze has made, in which rich queries find their indexes, or null if there is
  // none. It lives as long as this object.
  virtual const OpenState* frozen_state() const { return nullptr; }
  // Opens a range of an index of a collection. A range without columns is a range of keys, as ScanPrivate takes it.
  // Returns null if there is no such index, or it is not complete. This object must outlive the cursor.
  virtual base::Result<std::shared_ptr<PrivateCursor>> OpenPrivate(base::ByteView /*chaincode*/,
                                                                   base::ByteView /*collection*/,
                                                                   const query::IndexRange& /*range*/) const {
    return nullptr;
  }
};

// Returns a view of what is validated now, for one worker job. It is called on the executor.
using GetStateView = std::function<std::unique_ptr<StateView>()>;

}  // namespace grapevine::committer
