// The transactions that a plan wants submitted once on a new chain.
#pragma once

#include "dev/dev_nodes.h"
#include "dev/dev_world.h"

namespace grapevine::tools {

class AdoptedLifecycle;

// Submits, in order, those calls of the chaincode that this chain has not had yet, and blocks until they are committed.
// Their number is part of a saved state. A call that fails ends it, and is submitted again the next time; so is one
// during which the process is killed. Precondition: the chaincode runs.
base::Result<void> MakeFirstCalls(const DevWorld& world, DevNodes& nodes, const DevDefinition& chaincode);

// Counts the calls as made for the chaincodes that the real `channel` has, because they could overwrite its data.
base::Result<void> SkipInheritedFirstCalls(const DevWorld& world, const std::string& channel,
                                           const AdoptedLifecycle& real);

}  // namespace grapevine::tools
