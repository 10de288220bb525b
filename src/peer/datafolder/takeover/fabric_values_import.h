// Takes over the private values that a Fabric peer has only in its world state. A transaction that sets a key's policy
// restarts the key's lifetime, so the value can outlive the set that wrote it.
//
// Both functions block on the disk, and return the errors of either peer's files. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/files.h"
#include "base/result.h"
#include "committer/state_view.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/fabric_import.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::datafolder {

// Compares the values that blocks from `first_block` up to the ledger's height wrote last with the node's store, and
// imports each lacking one as a part of the set that wrote it. Call it after the import of the sets. It reads blocks
// only if that set has expired. Returns the number of these values.
base::Result<std::uint64_t> ImportRenewedValues(const FabricFolder& from, const FabricLedger& ledger,
                                                std::uint64_t first_block, base::KeyValueIndex& store,
                                                const ImportControl& control);

// Counts the live keys of these collections whose values the node lacks, although the Fabric peer has them. CouchDB is
// not read, so with it every such key counts that may have outlived its set. Collections without any are left out.
base::Result<std::map<privatestore::CollectionName, std::uint64_t>> CountValuesLeftBehind(
    const FabricFolder& from, const std::string& channel, const privatestore::CommittedReader& sets,
    const committer::StateView& state, const std::set<privatestore::CollectionName>& collections);

}  // namespace grapevine::datafolder
