// What private data needs to know of the channel's judged blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "ledger/block_index.h"

namespace grapevine::privatedata {

// A key of a collection as everybody knows it.
struct HashedKey {
  std::string key_hash;
  std::string value_hash;
  std::uint64_t block = 0;  // the block of the transaction that wrote it last
  std::uint64_t transaction = 0;
};

// Made for one job, which uses it on its thread; all calls may block on the disk.
class CommittedChain {
 public:
  virtual ~CommittedChain() = default;

  // Blocks below it are judged.
  virtual std::uint64_t height() const = 0;
  // The first one that can be read: those before it were never here.
  virtual std::uint64_t first_block() const = 0;
  // Reads a block with one validation code for each transaction in slot 2 of its metadata.
  virtual base::Result<base::Bytes> ReadBlock(std::uint64_t number) = 0;
  // The serialised protos.CollectionConfigPackage of a chaincode that is in force for the transactions of `block`.
  // Empty if there is none. Above the height: the newest one.
  virtual base::Result<std::string> CollectionsFor(base::ByteView chaincode, std::uint64_t block) = 0;
  // The first transaction with this id; kNotFound if no judged block has it.
  virtual base::Result<ledger::TransactionLocation> FindTransaction(base::ByteView id) = 0;

  // What the world state tells of blocks that were never here. All chaincodes that are defined, ascending.
  virtual base::Result<std::vector<std::string>> Chaincodes() { return std::vector<std::string>(); }
  // What a collection's key with this hash is now; nothing if there is none.
  virtual base::Result<std::optional<HashedKey>> KeyOf(base::ByteView /*chaincode*/, base::ByteView /*collection*/,
                                                       base::ByteView /*key_hash*/) {
    return std::nullopt;
  }
  // Keys that a collection has now, ascending, behind the one with the hash `after`; `max` at most.
  virtual base::Result<std::vector<HashedKey>> KeysOf(base::ByteView /*chaincode*/, base::ByteView /*collection*/,
                                                      const std::string& /*after*/, std::size_t /*max*/) {
    return std::vector<HashedKey>();
  }
};

// Null while nothing is judged.
using GetCommittedChain = std::function<std::unique_ptr<CommittedChain>()>;

}  // namespace grapevine::privatedata
