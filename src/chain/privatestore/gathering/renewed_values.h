// Finds the values that outlive their set. A transaction that writes only a key's metadata restarts the key's lifetime,
// but the value is in the set of an earlier transaction.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "privatestore/sets/collection_rights.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

// Serves one job of the store, and borrows its arguments. Calls block on the disk, and fail with its errors.
class RenewedValues {
 public:
  RenewedValues(const CommittedReader& sets, committer::StateView& chain, RightsFinder& rights)
      : sets_(sets), chain_(chain), rights_(rights) {}

  // Returns the keys of an expired set whose values the world state still needs, and the first block with which one of
  // them expires.
  base::Result<SetFacts> Find(const SetPlace& place, base::ByteView rwset);
  // Returns the world state by which Find decides. It may be newer than the chain.
  const committer::StateView& state();

 private:
  // Returns the hashes of the keys to which a transaction is known to have written a value.
  const std::set<std::string>& WrittenAt(const SetPlace& place);

  const CommittedReader& sets_;
  committer::StateView& chain_;
  RightsFinder& rights_;
  std::shared_ptr<const committer::StateView> frozen_;
  std::map<SetPlace, std::set<std::string>> written_;
};

}  // namespace grapevine::privatestore
