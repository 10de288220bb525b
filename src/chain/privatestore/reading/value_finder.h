// Finds a private key's name, and the set that has its value, by the hashes that the world state has of both.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "committer/state_view.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

// Returns the hash of a key, followed by that of its value.
std::string HashKeyAndValue(base::ByteView key, base::ByteView value);

// Serves one job, and borrows the reader. Calls block on the disk, and return the errors of the store.
class ValueFinder {
 public:
  ValueFinder(const CommittedReader& sets, CollectionName collection)
      : sets_(sets), collection_(std::move(collection)) {}

  // Returns the newest transaction up to `last` whose held set has the value. A transaction that sets only a policy, or
  // repeats a value, leaves that value in an older set.
  base::Result<std::optional<state::Version>> Find(const committer::HashedKey& key, const state::Version& last);
  // Returns the key with this hash, if one of its newest sets is held.
  base::Result<std::optional<std::string>> FindName(const std::string& key_hash);

 private:
  // Lists the newest transactions before `last` whose sets name the key, the newest first.
  base::Result<std::vector<state::Version>> ListBefore(const std::string& key_hash, const state::Version& last) const;
  base::Result<bool> IsInSet(const state::Version& version, const std::string& hashes);

  const CommittedReader& sets_;
  const CollectionName collection_;
  std::map<state::Version, std::set<std::string>> recent_;  // The elements are results of HashKeyAndValue.
  std::map<std::string, std::string> names_;  // These are the keys of the set that FindName has read last, by hash.
};

}  // namespace grapevine::privatestore
