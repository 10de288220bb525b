// Finds what a range or query gives for a private key whose newest value is missing. As in Fabric, that is the last
// valid value that is here. Unlike there, it is never a value that was deleted since.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "follower/judged_blocks.h"
#include "privatedata/store/committed_store.h"
#include "privatedata/store/removed_sets.h"
#include "query/effort.h"

namespace grapevine::privatedata {

// Serves one query, and borrows its arguments. One thread at a time; calls block on the disk, and fail with the errors
// of the store and the ledger.
class PreviousValues {
 public:
  // A query fails if a key has more transactions after its previous value.
  static constexpr std::size_t kMaxVersions = 100'000;

  PreviousValues(const CommittedReader& sets, const follower::JudgedBlocks& state, CollectionName collection)
      : sets_(sets), state_(state), collection_(std::move(collection)) {}

  // Returns the value for the key's row, and reports the query as outdated. Fails with kUnavailable if the peer refuses
  // outdated rows, or if the previous value has expired during an outage.
  base::Result<std::optional<std::string>> FindRow(base::ByteView key, const state::Version& current,
                                                   const RemovedValues& removed, query::Effort& effort);

 private:
  // What a transaction has done, by the hashes of its keys. It has written a missing value to any other of its keys.
  struct Changes {
    bool is_valid = false;
    std::set<std::string, std::less<>> deletions;
    std::set<std::string, std::less<>> policies;  // These keys got nothing but a policy.
    std::map<std::string, std::string> values;
  };

  struct Search {
    std::string key_hash;
    query::Effort& effort;
    std::uint64_t renewed = 0;  // A policy in this block has restarted the lifetime of the next older value.
    std::optional<follower::PrivateValue> found{};
  };

  // Returns the key's value from before `current`, which is its version in the world state.
  base::Result<std::optional<follower::PrivateValue>> Find(base::ByteView key, const state::Version& current,
                                                           query::Effort& effort);
  std::unexpected<base::Error> Refuse(std::uint64_t block) const;
  base::Result<std::vector<state::Version>> ListVersions(const std::string& key_hash, const state::Version& end) const;
  // These look at the next older transaction of the key, and return whether the search goes on.
  base::Result<bool> LookAt(const state::Version& version, Search& search);
  base::Result<bool> LookAtSnapshot(const state::Version& version, Search& search);
  base::Result<const Changes*> ChangesAt(const state::Version& version, query::Effort& effort);
  base::Result<std::size_t> ReadChanges(const state::Version& version, Changes& changes) const;
  base::Result<void> ReadHashes(const state::Version& version, Changes& changes) const;
  base::Result<bool> IsUsable(std::uint64_t written, std::uint64_t renewed, std::uint64_t replaced);

  const CommittedReader& sets_;
  const follower::JudgedBlocks& state_;
  const CollectionName collection_;
  std::map<state::Version, Changes> cache_;
  std::optional<state::Version> beyond_bound_;  // This entry is replaced by the next one.
  std::size_t cached_bytes_ = 0;
  std::optional<std::uint64_t> block_to_live_;
  bool is_reported_ = false;
};

}  // namespace grapevine::privatedata
