// What a committed transaction says of its private data. Internal to the library. Pure functions, any thread.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "validation/transaction.h"
#include "wire/pki_id.h"

namespace grapevine::privatestore {

// One collection's part of a transaction. Borrows from the transaction.
struct CommittedSet {
  base::ByteView chaincode;
  base::ByteView collection;
  base::ByteView hash;                         // SHA-256 of the private read-write set
  std::vector<const state::KeyWrite*> writes;  // with hashes instead of key and value
  std::string key_hashes;                      // all keys that the private set names, 32 bytes each
};

// Returns the sets of an endorser transaction, valid or not, including collections that it only read. Other
// transactions have none.
std::vector<CommittedSet> FindCommittedSets(const validation::Transaction& transaction);

// Returns the endorsers of the transaction that belong to one of these organisations.
std::vector<wire::PkiId> EndorsersOf(const validation::Transaction& transaction,
                                     const std::vector<std::string>& organizations);

}  // namespace grapevine::privatestore
