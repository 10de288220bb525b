// Says when two correct peers can compute different commit hashes for a block, from the same previous hash.
//
// If a transaction sets a key's policy without its value, the hash covers the value that the peer reads from its state.
// With CouchDB, that is either the written bytes or CouchDB's rebuilt JSON, depending on what the peer has in its
// cache.
#pragma once

#include "base/bytes.h"
#include "state/block_step.h"
#include "validation/parsed_block.h"

namespace grapevine::validation {

// Returns whether the block is such a one. `codes` are its validation codes. Any thread may call it.
bool HasAmbiguousCommitHash(const ParsedBlock& block, base::ByteView codes, state::StateDatabase database);

}  // namespace grapevine::validation
