// Determines which peers may have a collection's data at what time. Internal to the library.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "committer/state_view.h"
#include "privatestore/sets/collection_policy.h"
#include "privatestore/sets/set_keys.h"

namespace grapevine::privatestore {

// Returns whether the sets of `block` have expired in a chain of this height. They are then given to no peer, and to no
// listener outside an outage, even if the store keeps their renewed values.
inline bool HasExpired(std::uint64_t block, std::uint64_t block_to_live, std::uint64_t height) {
  return block_to_live != 0 && height > block && height - block - 1 > block_to_live;
}

// The members of a collection when a set was committed, and its members now. Both have a right to the set.
struct CollectionRights {
  std::vector<std::string> policies;       // common.SignaturePolicyEnvelope; a peer must satisfy one of them
  std::vector<std::string> organizations;  // MSP ids that they name
  std::uint64_t block_to_live = 0;         // 0: for ever

  bool IsMember(const std::string& organization) const;
  // The block with which a set of `block` goes; 0: it stays.
  std::uint64_t ExpiresWith(std::uint64_t block) const;
};

// Serves one job, and borrows the chain.
class RightsFinder {
 public:
  // While the chain is below `stored_height`, the present members of a collection are not known, and have no rights.
  explicit RightsFinder(committer::StateView& chain, std::uint64_t stored_height = 0)
      : chain_(chain), stored_height_(stored_height) {}

  // Finds the rights to data that was committed in `block`. They have no policies if there is no such collection.
  base::Result<CollectionRights> Find(const CollectionName& name, std::uint64_t block);

 private:
  committer::StateView& chain_;
  std::uint64_t stored_height_;
};

// Lists the collections that are defined now, and the organisation's implicit collection of each chaincode.
base::Result<std::vector<CollectionName>> ListCollections(const committer::StateView& chain,
                                                          const std::string& organization);

}  // namespace grapevine::privatestore
