// The mark by which a channel's private data store recognises its chain. Internal to the library.
#pragma once

#include <cstdint>
#include <utility>

#include "base/result.h"
#include "ledger/block_store.h"
#include "privatedata/committed_store.h"

namespace grapevine::privatedata {

// A network that is set up anew may have a channel of the same name. What is kept of the earlier chain would be taken
// for that of the new one, block by block. One thread at a time; blocks on the disk.
class ChainMark {
 public:
  // `blocks`: of the ledger.
  explicit ChainMark(ledger::BlockReader blocks) : blocks_(std::move(blocks)) {}

  // True: the store was of another chain, and is empty now. As long as the ledger does not have the marked block nobody
  // can tell; after an error it is not known either. What has no mark is taken as it is.
  base::Result<bool> ClearIfForeign(CommittedStore& store);
  // Marks the store, which knows of a block, unless it has a mark. `first_block`: of the ledger.
  base::Result<void> Set(CommittedStore& store, std::uint64_t first_block);

 private:
  ledger::BlockReader blocks_;
  bool is_known_ = false;  // the store is of this chain
};

}  // namespace grapevine::privatedata
