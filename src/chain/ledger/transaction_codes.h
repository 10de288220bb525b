// Reads the results of validation from a block's metadata.
#pragma once

#include <cstddef>

#include "base/bytes.h"
#include "base/result.h"
#include "ledger/block.h"

namespace grapevine::ledger {

// One protos.TxValidationCode for each transaction, in the order of the block, in its buffer. kCorrupt if the block
// does not have as many. Pure, any thread.
base::Result<base::ByteView> TransactionCodes(const BlockView& block);

inline constexpr std::size_t kCommitHashSlot = 4;

// Returns the commit hash in the block's buffer, which is empty if the block has none. Fails if the slot is damaged.
base::Result<base::ByteView> RecordedCommitHash(const BlockView& block);

}  // namespace grapevine::ledger
