// The records of the private data that a Fabric peer should have and has not got. Reads block on the disk; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "privatestore/sets/missing_set.h"

namespace grapevine::datafolder {

// ReadMissingSets returns this many sets at most from each of the peer's two lists, those of the newest blocks.
inline constexpr std::size_t kMaxFabricMissingSets = 100'000;

// Returns the sets that the peer's reconciler asks for. `private_store` is its ledgersData/pvtdataStore.
base::Result<std::vector<privatestore::SetPlace>> ReadMissingSets(const base::KeyValueIndex& private_store,
                                                                  const std::string& channel);

// Returns the key of the record that lists the missing sets of this block and collection.
std::string FabricMissingKey(const std::string& channel, const privatestore::SetPlace& place);
// Adds a transaction to such a record, which may be empty.
void AddMissingTransaction(std::uint64_t transaction, std::string& bitmap);

}  // namespace grapevine::datafolder
