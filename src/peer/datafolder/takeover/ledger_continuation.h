// Continues a ledger that was taken over before with the blocks that the Fabric peer has committed since.
#pragma once

#include <string>

#include "base/files.h"
#include "base/result.h"
#include "datafolder/data_folder.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/fabric_import.h"
#include "ledger/block_store.h"

namespace grapevine::datafolder {

// Appends the newer blocks from the Fabric peer's data folder `from`, as far as they are intact. They are validated
// later, like fetched ones. Returns false if they belong to another chain. The Fabric peer's files are only read, and
// it may be running. Errors are those of `store`, and kCancelled. Blocks on the disk.
base::Result<bool> AppendFabricBlocks(base::FileSystem& files, const std::string& from, ledger::BlockStore& store,
                                      const ImportControl& control);

// Returns whether a ledger takes the Fabric peer's blocks. One that was left does not, nor does one that was rolled
// back in order to fetch its blocks again.
bool TakesFabricBlocks(const DataFolder& data, const std::string& channel);

// Brings a ledger of `to` to the height of a stopped Fabric peer. If it stays below, that height is recorded like the
// one before a rollback, so that the peer endorses nothing older than the Fabric peer has. It does nothing until that
// height changes again, so an operator can remove the record if the network has lost those blocks.
base::Result<void> ContinueLedger(base::FileSystem& files, const std::string& from, const FabricLedger& theirs,
                                  DataFolder& to, const ImportControl& control);

}  // namespace grapevine::datafolder
