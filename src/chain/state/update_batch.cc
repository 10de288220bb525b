#include "state/update_batch.h"

namespace grapevine::state {

const StoredValue* FindChange(const UpdateBatch& batch, base::ByteView name_space, base::ByteView collection,
                              base::ByteView key) {
  const auto found = batch.find(name_space);
  if (found == batch.end()) return nullptr;
  const KeyChanges* changes = &found->second.keys;
  if (!collection.empty()) {
    const auto hashed = found->second.collections.find(collection);
    if (hashed == found->second.collections.end()) return nullptr;
    changes = &hashed->second;
  }
  const auto change = changes->find(key);
  return change == changes->end() ? nullptr : &change->second;
}

}  // namespace grapevine::state
