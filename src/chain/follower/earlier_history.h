// A ledger that was taken over from a Fabric peer may have blocks from before its snapshot. There is no state to
// validate them against, so their history and validation codes are taken as that peer has recorded them.
#pragma once

#include <cstdint>
#include <stop_token>

#include "base/files.h"
#include "base/result.h"
#include "ledger/block_store.h"

namespace grapevine::follower {

// Imports the ledger's blocks up to `last_block`, if it has any, into an empty world state. Call ImportSnapshot next.
// Fails with kInvalid if a block has no validation codes, and with kIo if it cannot be read. Blocks on the disk.
base::Result<void> ImportEarlierHistory(const ledger::BlockReader& blocks, std::uint64_t last_block,
                                        base::KeyValueIndex& state, const std::stop_token& stop);

}  // namespace grapevine::follower
