// The ids by which ledgers find transactions.
#pragma once

#include <string>

#include "base/bytes.h"

namespace grapevine::ledger {

// Returns the transaction id of a serialised common.Envelope: the id in its header, or the one that nonce and creator
// give if there is none, as in some configuration transactions. Empty if it has no such headers. Pure, any thread.
std::string TransactionId(base::ByteView envelope);

}  // namespace grapevine::ledger
