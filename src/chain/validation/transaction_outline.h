// The outer parts of a transaction that has been validated. Pure function, any thread.
#pragma once

#include "base/bytes.h"
#include "validation/transaction.h"

namespace grapevine::validation {

// The parts borrow from the envelope, and are empty as far as it does not decode.
struct TransactionOutline {
  base::ByteView channel_header;
  base::ByteView id;
  base::ByteView results;  // a serialised rwset.TxReadWriteSet
};

// Decodes as ParseTransaction does, but hashes nothing and does not look into the results.
TransactionOutline ReadOutline(base::ByteView envelope);
// Decodes as ParseTransaction does, but hashes nothing: `form` covers only the headers.
Transaction ParseValidatedTransaction(base::ByteView envelope);

}  // namespace grapevine::validation
