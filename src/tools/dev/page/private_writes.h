// Finds the private keys and values behind the hashes of a ledger, as far as the peer holds them.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "dev/page/ledger_views.h"

namespace grapevine::app {

// Serves one job, and reads each private set once. Calls block on the disk. `ledger` must outlive it.
class PrivateWrites {
 public:
  struct Write {
    std::string key;
    std::optional<std::string> value;  // nothing: only the key's policy was written; empty: the key was deleted
  };

  explicit PrivateWrites(const BrowsedLedger& ledger) : ledger_(ledger) {}

  // Returns what the transaction at `place` wrote to the key, or null if the peer does not hold that. The result is
  // valid as long as this object.
  const Write* Find(base::ByteView chaincode, base::ByteView collection, const state::Version& place,
                    base::ByteView key_hash);
  // Returns the key's value if it has the hash and version that the world state has in `hashed`.
  std::optional<std::string> FindCurrent(base::ByteView chaincode, base::ByteView collection, base::ByteView key_hash,
                                         const state::StoredValue& hashed);

  // Tells whether the job has read as much as it may.
  bool is_exhausted() const { return read_bytes_ >= ledger_.bounds.private_read_bytes; }

 private:
  using Writes = std::map<std::string, Write, std::less<>>;  // by the hash of the key

  static Writes ParseWrites(base::ByteView set);

  const BrowsedLedger& ledger_;
  std::map<std::tuple<std::string, std::string, state::Version>, Writes> sets_;
  std::size_t read_bytes_ = 0;
};

// Returns "hash 0123456789abcdef...", which stands for a key or value that the peer does not hold.
std::string HashText(base::ByteView hash);

}  // namespace grapevine::app
