// What the judged blocks of a channel have come to, as endorsements, queries and private data read it.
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
#include "follower/snapshot_info.h"
#include "ledger/block_index.h"
#include "state/state_reader.h"
#include "validation/key_change.h"

namespace grapevine::query {
struct IndexRange;
}  // namespace grapevine::query

namespace grapevine::follower {

class PrivateCursor;
struct OpenState;

// A value of a collection that this peer holds.
struct PrivateValue {
  std::string value;
  state::Version version;  // equals that of the hashed key, unless the value is an older one
};

// A key of a collection as every peer knows it.
struct HashedKey {
  std::string key_hash;
  std::string value_hash;
  std::uint64_t block = 0;  // the block of the transaction that wrote it last
  std::uint64_t transaction = 0;
};

// A derived class overrides either the const or the non-const overload of a function, and g++ would warn of the other.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverloaded-virtual"

// The blocks below a height, and the world state that comes of them, or of a few more unless it is frozen. One thread
// at a time; all calls may block on the disk, and fail with kUnavailable while the state is not open. JudgedBlocks
// implements it. A function that a derived class does not override answers as a state without blocks and keys does.
class JudgedState : public state::StateReader {
 public:
  base::Result<std::optional<state::StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override;
  base::Result<void> Scan(
      base::ByteView name_space, base::ByteView start, base::ByteView end,
      const std::function<bool(base::ByteView key, const state::StoredValue&)>& visit) const override;
  base::Result<std::vector<state::ExpiringKey>> ExpiringAt(std::uint64_t block) const override;

  virtual bool is_open() const { return true; }
  virtual std::uint64_t height() const = 0;
  // Returns the number of the first block that can be read: a snapshot stands for the earlier ones.
  virtual std::uint64_t first_block() const { return 0; }
  // Returns that snapshot. Null if there is none, or while the state is not open.
  virtual const SnapshotInfo* beginning() const { return nullptr; }
  // Returns the newest state, which no longer changes. Holding it does not delay the judging of blocks.
  virtual base::Result<std::shared_ptr<const JudgedState>> Freeze() const;

  // These read a serialised common.Block with its true codes and commit hash. kNotFound if no judged block fits,
  // kInvalid for a transaction that precedes the snapshot. Of several transactions with one id the first counts.
  virtual base::Result<base::Bytes> Read(std::uint64_t number) const;
  base::Result<base::Bytes> ReadBlock(std::uint64_t number) const { return Read(number); }
  virtual base::Result<base::Bytes> ReadByHash(base::ByteView header_hash) const;
  virtual base::Result<base::Bytes> ReadByTransactionId(base::ByteView id) const;
  // Finds the first transaction with this id; kNotFound if no judged block has it.
  virtual base::Result<ledger::TransactionLocation> FindTransaction(base::ByteView id) const;
  // Finds the same transaction with its true validation code. The errors are those of ReadByTransactionId, which is
  // called unless a derived class can do without the block.
  virtual base::Result<ledger::TransactionLocation> FindValidated(base::ByteView id) const;
  // Returns whether a transaction has the id, valid or not, in a block or in the snapshot.
  virtual base::Result<bool> HasTransaction(base::ByteView id) const;

  // Lists the valid transactions that wrote or deleted a public key, newest first, `max` at most.
  virtual base::Result<std::vector<state::Version>> VersionsOf(base::ByteView chaincode, base::ByteView key,
                                                               std::size_t max) const;
  // Reads from their blocks what these transactions did to the key.
  virtual base::Result<std::vector<validation::KeyChange>> ReadChanges(base::ByteView chaincode, base::ByteView key,
                                                                       std::span<const state::Version> versions) const;
  // This overload stops once the values exceed `max_bytes`.
  base::Result<std::vector<validation::KeyChange>> ReadChanges(base::ByteView chaincode, base::ByteView key,
                                                               std::span<const state::Version> versions,
                                                               std::size_t max_bytes) const;
  // Returns what ReadKeyHistory returns with its default limits.
  virtual base::Result<validation::KeyHistory> ReadHistory(base::ByteView chaincode, base::ByteView key) const;

  // Lists the chaincodes that either lifecycle has defined, ascending.
  virtual base::Result<std::vector<std::string>> Chaincodes() const;
  // Returns the serialised protos.CollectionConfigPackage of a chaincode that is in force for the transactions of
  // `block`; the newest one if that is above the height. Empty if there is none.
  virtual base::Result<std::string> CollectionsFor(base::ByteView chaincode, std::uint64_t block) const;
  // Returns the key of a collection that has this hash; nothing if there is none.
  base::Result<std::optional<HashedKey>> KeyOf(base::ByteView chaincode, base::ByteView collection,
                                               base::ByteView key_hash) const;
  // Lists the keys that a collection has, ascending, behind the one with the hash `after`; `max` at most.
  base::Result<std::vector<HashedKey>> KeysOf(base::ByteView chaincode, base::ByteView collection,
                                              const std::string& after, std::size_t max) const;
  // Returns true if the judged block is known to neither touch nor define a collection. False says nothing.
  virtual bool IsPublic(std::uint64_t /*number*/) const { return false; }

  // Returns the newest value that this peer holds of a private key that exists; nothing if it holds none. Only
  // privatedata::HeldState holds any.
  virtual base::Result<std::optional<PrivateValue>> ReadPrivate(base::ByteView /*chaincode*/,
                                                                base::ByteView /*collection*/,
                                                                base::ByteView /*key*/) const {
    return std::nullopt;
  }
  // Visits the private values that this peer holds and that are up to date, as Scan does.
  using VisitPrivate = std::function<bool(base::ByteView key, base::ByteView value)>;
  virtual base::Result<void> ScanPrivate(base::ByteView /*chaincode*/, base::ByteView /*collection*/,
                                         base::ByteView /*start*/, base::ByteView /*end*/,
                                         const VisitPrivate& /*visit*/) const {
    return {};
  }

  // Private data calls these overloads, which released programs override as privatedata::CommittedChain. Each one calls
  // the const function of the same name.
  virtual base::Result<base::Bytes> ReadBlock(std::uint64_t number);
  virtual base::Result<ledger::TransactionLocation> FindTransaction(base::ByteView id);
  virtual base::Result<std::vector<std::string>> Chaincodes();
  virtual base::Result<std::string> CollectionsFor(base::ByteView chaincode, std::uint64_t block);
  virtual base::Result<std::optional<HashedKey>> KeyOf(base::ByteView chaincode, base::ByteView collection,
                                                       base::ByteView key_hash);
  virtual base::Result<std::vector<HashedKey>> KeysOf(base::ByteView chaincode, base::ByteView collection,
                                                      const std::string& after, std::size_t max);

  // Returns the database of a state that Freeze has made, in which rich queries find their indexes; null if there is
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

#pragma GCC diagnostic pop

// Returns what is judged now, for one job. It is called on the executor.
using GetJudgedState = std::function<std::unique_ptr<JudgedState>()>;

}  // namespace grapevine::follower
