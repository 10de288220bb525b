// Finds out how a block changes the collections of chaincodes.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "state/update_batch.h"

namespace grapevine::committer {

// Searches the serialised block for writes of the key that holds a chaincode's collections, without decoding it. The
// result may therefore name too many chaincodes. An empty name stands for all of them.
std::vector<std::string> FindCollectionChanges(base::ByteView block);

// Returns whether a validated block takes a member out of a collection, or closes one to non-members. That is assumed
// if the earlier state cannot be read. It blocks on the disk.
bool RevokesCollectionAccess(const state::UpdateBatch& updates, const state::StateReader& earlier);

}  // namespace grapevine::committer
