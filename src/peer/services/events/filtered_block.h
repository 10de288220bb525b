// What became of each transaction of a block, without its content.
#pragma once

#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "ledger/block.h"

namespace protos {
class FilteredBlock;
}

namespace grapevine::services {

// Filters a serialised common.Block that has its codes. Transactions that say nothing of themselves are left out; one
// whose content is malformed has its code and no events. Pure function, any thread. kCorrupt if there is not a code for
// each transaction.
base::Result<protos::FilteredBlock> FilterBlock(const std::string& channel, base::ByteView block);
// Does the same with a parsed block.
base::Result<protos::FilteredBlock> FilterParsedBlock(const std::string& channel, const ledger::BlockView& block);

}  // namespace grapevine::services
