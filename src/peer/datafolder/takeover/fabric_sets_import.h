// Copies one channel's private data from a Fabric peer's stores into the node's store.
#pragma once

#include <cstdint>
#include <string>

#include "base/files.h"
#include "base/result.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/fabric_import.h"

namespace grapevine::datafolder {

// Imports the committed sets of blocks that the node has not processed, those that it knows to be missing, and the sets
// of uncommitted transactions. Returns how many were copied. It ends with ImportRenewedValues; until then it reads no
// blocks, and its memory is bounded by the private data of one block. After any error or a crash, the next call
// continues. The node must not run. Blocks on the disk.
//
// A channel that `is_new` here also gets the uncommitted sets that an earlier Grapevine peer has left there.
base::Result<std::uint64_t> ImportPrivateSets(const FabricFolder& from, const FabricLedger& ledger,
                                              base::KeyValueIndex& store, const ImportControl& control,
                                              bool is_new = false);
// Works like ImportPrivateSets for a running node that has not opened the channel. The uncommitted sets are read from
// the Fabric peer's transient store, which that node has open.
base::Result<std::uint64_t> ImportPrivateSetsAtJoin(const FabricFolder& from,
                                                    const base::KeyValueIndex& transient_store,
                                                    const FabricLedger& ledger, base::KeyValueIndex& store,
                                                    const ImportControl& control);

}  // namespace grapevine::datafolder
