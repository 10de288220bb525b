// The step from one world state to the next: what a block's transactions become and what they change.
//
// Pure, any thread: it reads the state and writes nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "state/read_check.h"
#include "state/read_write_set.h"
#include "state/state_reader.h"
#include "state/update_batch.h"

namespace grapevine::state {

// A transaction as the checks that need no state database leave it. Everything is borrowed.
struct CheckedTransaction {
  std::uint8_t code = kValid;             // the result of those checks; nothing below matters unless it is kValid
  const ReadWriteSet* results = nullptr;  // an endorser transaction's; null for a configuration
  base::ByteView configuration;           // a configuration transaction's payload data
};

struct CheckedBlock {
  std::uint64_t number = 0;
  base::ByteView hash;  // the header hash
  std::vector<CheckedTransaction> transactions;
  base::ByteView previous_commit_hash;  // empty if it is not known: then this block has none either
  bool has_final_codes = false;         // Valid transactions are applied without a check of their reads and writes.
};

// What all peers of a channel must have in common.
enum class StateDatabase { kLevelDb, kCouchDb };

// How many blocks data of a collection outlives its own; 0: it stays for ever. Asked for the definition in force before
// the block.
using BlockToLive = std::function<base::Result<std::uint64_t>(base::ByteView chaincode, base::ByteView collection)>;

// `state` is that after the block before. kInvalid: the protocol does not define the outcome of this block, and nothing
// after it can be validated; other errors are those of reading.
base::Result<BlockChanges> ApplyBlock(const CheckedBlock& block, const StateReader& state, StateDatabase database,
                                      const BlockToLive& block_to_live);

}  // namespace grapevine::state
