// The way of an endorsed proposal into the ledger: it is assembled, ordered, and waited for at the endorsers.
#pragma once

#include "cli/peer/endorsers.h"
#include "cli/peer/orderers.h"

namespace grapevine::tools {

// Returns `flags` and those that say whether and how long a command waits.
std::vector<PeerFlag> WithWaitFlags(std::vector<PeerFlag> flags, bool waits_by_default);

// Blocks. With --waitForEvent it fails unless all endorsers commit the transaction as valid in time. An error says so
// if the transaction is committed or may still be.
base::Result<void> SubmitEndorsed(PeerSession& session, const Endorsed& endorsed, const Endorsers& endorsers,
                                  const Orderers& orderers);

}  // namespace grapevine::tools
