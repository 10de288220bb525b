// What a valid transaction writes becomes part of its block's batch (docs/protocol/state.md#writes).
//
// Pure functions, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "state/read_write_set.h"
#include "state/state_reader.h"
#include "state/update_batch.h"

namespace grapevine::state {

// `state` is that before the block. kInvalid: the protocol does not define the outcome; the batch is then of no use.
base::Result<void> AddWrites(const ReadWriteSet& set, const Version& version, const StateReader& state,
                             UpdateBatch& batch);

// Adds the public writes of the valid transaction with this index.
void AddHistory(const ReadWriteSet& set, std::uint64_t transaction, BlockHistory& history);

// What a valid transaction does to the value of a key.
struct ValueChange {
  base::ByteView name_space;
  base::ByteView collection;            // empty: a public key
  base::ByteView key;                   // key and value are in KeyWrite's form
  std::optional<base::ByteView> value;  // nothing: it deletes the key
};

// Returns the changed values by the rules of AddWrites: each key once, ordered by namespace, collection and key,
// without keys whose value stays. Borrows from the set.
std::vector<ValueChange> ValueChanges(const ReadWriteSet& set);

}  // namespace grapevine::state
