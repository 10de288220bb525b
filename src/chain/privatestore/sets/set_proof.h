// Compares private read-write sets, key by key, with what the chain says of them. Internal to the library. Any thread
// may call these functions.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "committer/state_view.h"
#include "privatestore/sets/committed_sets.h"
#include "privatestore/sets/missing_set.h"
#include "privatestore/sets/private_set.h"

namespace grapevine::privatestore {

// One write of a set, by its hashes.
struct SetEntry {
  std::string key_hash;
  std::string value_hash;    // It is empty for a deletion and for metadata.
  bool is_metadata = false;  // The write sets only the key's policy.
};
using EntryTest = std::function<bool(const SetEntry&)>;

// The parts of a set. Both are serialised kvrwset.KVRWSet messages.
struct ComparedSet {
  std::string proved;
  std::string rest{};
  bool is_exact = false;  // The set has the committed hash.
  bool is_wrong = false;  // The chain contradicts a part of `rest`.
};

// Splits a set into the writes that `committed` proves, and the others. Before a ledger's first block, `committed` has
// no hash and only the snapshot's keys, and `proves_other` decides on all other keys.
ComparedSet CompareSet(base::ByteView rwset, const CommittedSet& committed, const EntryTest& proves_other = {});

// Returns the writes of both sets. `first` wins where both have a key. Parts of one set that Fabric's rules have
// ordered give that set again, byte for byte.
std::string MergeSets(base::ByteView first, base::ByteView second);

// Returns the writes of `first` that `second` does not have.
std::string SubtractSet(base::ByteView first, base::ByteView second);

// Returns the keys whose policies a set writes.
std::vector<std::string> KeysWithMetadata(base::ByteView rwset);

// A snapshot does not tell which keys were purged. This returns the set without the former values that a block from
// `unseen` on may have purged. It reads the world state, and returns its errors.
base::Result<std::string> WithoutPossiblyPurged(committer::StateView& chain, const SetPlace& place,
                                                base::ByteView rwset, std::uint64_t unseen);

// Returns whether the set writes a value or metadata.
bool HasKeys(base::ByteView rwset);

}  // namespace grapevine::privatestore
