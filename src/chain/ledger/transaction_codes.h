// The verdicts on the transactions of a judged block.
#pragma once

#include "base/bytes.h"
#include "base/result.h"
#include "ledger/block.h"

namespace grapevine::ledger {

// One protos.TxValidationCode for each transaction, in the order of the block, in its buffer. kCorrupt if the block
// does not have as many. Pure, any thread.
base::Result<base::ByteView> TransactionCodes(const BlockView& block);

}  // namespace grapevine::ledger
