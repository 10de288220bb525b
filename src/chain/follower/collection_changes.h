// Finds the chaincodes whose collections a block may change, before the block is validated.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"

namespace grapevine::follower {

// Searches the serialised block for writes of the key that holds a chaincode's collections, without decoding it. The
// result may therefore name too many chaincodes. An empty name stands for all of them.
std::vector<std::string> FindCollectionChanges(base::ByteView block);

}  // namespace grapevine::follower
