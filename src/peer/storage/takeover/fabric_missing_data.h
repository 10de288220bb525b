// Reads which private data a Fabric peer should have and has not got. It blocks on the disk; any thread.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "privatedata/sets/missing_set.h"

namespace grapevine::runtime {

// ReadMissingSets returns this many sets at most from each of the peer's two lists, those of the newest blocks.
inline constexpr std::size_t kMaxFabricMissingSets = 100'000;

// Returns the sets that the peer's reconciler asks for. `private_store` is its ledgersData/pvtdataStore.
base::Result<std::vector<privatedata::SetPlace>> ReadMissingSets(const base::KeyValueIndex& private_store,
                                                                 const std::string& channel);

}  // namespace grapevine::runtime
