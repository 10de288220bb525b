// Reads the records of a TransientStore, for code that keeps a copy of them. The functions that take an index block on
// the disk. Any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "privatestore/store/transient_store.h"

namespace grapevine::privatestore {

struct PushedChange {
  std::string id;                // It is the id of StoredSet.
  std::optional<PushedSet> set;  // It is empty if the set is removed. Its sender is not filled in.
};

// Returns the sets of a channel that a batch adds or removes.
std::vector<PushedChange> FindPushedChanges(const std::string& channel, const base::IndexBatch& batch);

// Returns the ids of all sets.
base::Result<std::vector<std::string>> ListPushedSets(const base::KeyValueIndex& index, const std::string& channel);

// Returns a set without its sender, or nothing if the store does not have it.
base::Result<std::optional<PushedSet>> ReadPushedSet(const base::KeyValueIndex& index, const std::string& channel,
                                                     const std::string& id);

}  // namespace grapevine::privatestore
