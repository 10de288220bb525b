// The hash that peers chain over the outcome of each block: equal hashes mean equal states
// (docs/protocol/state.md#commit-hash).
//
// Pure functions, any thread.
#pragma once

#include <string>

#include "base/bytes.h"
#include "state/update_batch.h"

namespace grapevine::state {

// `codes` has one byte per transaction. `previous` is the hash of the block before, empty for block 1.
std::string CommitHash(base::ByteView codes, const UpdateBatch& updates, base::ByteView previous);

}  // namespace grapevine::state
