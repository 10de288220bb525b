// The namespaces in which a key has ever had metadata, such as an endorsement policy of its own. Internal to the
// library.
//
// A write to any other namespace needs no look at the key that it replaces. Such looks cost more than their own time:
// LevelDB rewrites the tables that they pass through in vain.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "base/files.h"
#include "state/update_batch.h"

namespace grapevine::state {

using Namespaces = std::set<std::string, std::less<>>;

// Adds the namespaces to which `updates` give metadata; a collection has its HashedNamespace.
void AddNamespacesWithMetadata(const UpdateBatch& updates, Namespaces& namespaces);

// The list is stored with the height of the state that it describes. A release that does not keep it thereby outdates
// it with its first block.
void PutNamespacesWithMetadata(const Namespaces& namespaces, std::uint64_t height, base::IndexBatch& batch);
// Returns the list of a state of this height; nothing if it is not known, and any namespace may have metadata.
base::Result<std::optional<Namespaces>> ReadNamespacesWithMetadata(const base::KeyValueIndex& index,
                                                                   std::uint64_t height);

}  // namespace grapevine::state
