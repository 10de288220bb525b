// Finds the private keys and values behind the hashes of a ledger, as far as the peer holds them.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "client/decoding/private_sets.h"
#include "dev/page/ledger_views.h"

namespace grapevine::tools {

// Serves one job, and reads each private set once. Calls block on the disk. `ledger` must outlive it.
class PrivateWrites {
 public:
  using Write = NamedWrite;

  // If `only_key` is set, no other key is found, and the other keys of a set are neither hashed nor copied.
  explicit PrivateWrites(const BrowsedLedger& ledger, std::optional<std::string> only_key = std::nullopt)
      : ledger_(ledger), only_key_(std::move(only_key)) {}

  // Returns what the transaction at `place` wrote to the key, or null if the peer does not hold that. The result is
  // valid as long as this object.
  const Write* Find(base::ByteView chaincode, base::ByteView collection, const state::Version& place,
                    base::ByteView key_hash);
  // Returns the key's value if it has the hash and version that the world state has in `hashed`.
  std::optional<std::string> FindCurrent(base::ByteView chaincode, base::ByteView collection, base::ByteView key_hash,
                                         const state::StoredValue& hashed);

  // Tells whether Find needs no further read for this place.
  bool HasRead(const std::string& chaincode, const std::string& collection, const state::Version& place) const {
    return sets_.contains({chaincode, collection, place});
  }
  // Tells whether the job has read as much as it may.
  bool is_exhausted() const { return read_bytes_ >= ledger_.bounds.private_read_bytes; }

 private:
  const BrowsedLedger& ledger_;
  const std::optional<std::string> only_key_;
  std::map<std::tuple<std::string, std::string, state::Version>, NamedWrites> sets_;
  std::size_t read_bytes_ = 0;
};

// Returns "hash 0123456789abcdef...", which stands for a key or value that the peer does not hold.
std::string HashText(base::ByteView hash);

}  // namespace grapevine::tools
