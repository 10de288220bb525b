// Lets a read wait for private data if its block had to be shown early, as after a restart
// (docs/develop/applications.md#late-private-data). Call these functions on the executor.
#pragma once

#include <string>

#include "endorsement/endorser_context.h"
#include "endorsement/private_set_sink.h"

namespace grapevine::endorsement {

// Returns all sets of a collection in the scope's world state. Blocks have only the hashes of keys, so any set may have
// a row of a query.
NeededSets SetsOfQuery(const Scope& scope, std::string chaincode, std::string collection);

// Calls `begin` within this call if none of the sets is late. Otherwise `wait` gets the handle of the wait, during
// which the call holds neither a worker nor a turn. `begin` gets the errors of PrivateSetSink::AwaitSets.
void ReadWhenStored(const EndorserContext& context, const Scope& scope, const NeededSets& sets, base::Handle& wait,
                    const PrivateSetSink::Awaited& begin);

}  // namespace grapevine::endorsement
