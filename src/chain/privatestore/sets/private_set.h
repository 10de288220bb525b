// Private read-write sets with regard to their keys. Internal to the library. Pure functions, any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "privatestore/sets/committed_sets.h"

namespace grapevine::privatestore {

// These are the numbers of the fields of kvrwset.KVRWSet that a private set has.
inline constexpr std::uint32_t kWritesField = 3;
inline constexpr std::uint32_t kMetadataWritesField = 4;

inline constexpr std::size_t kSetHashBytes = 32;
// Returns views of the hashes that follow each other in `hashes`.
std::vector<base::ByteView> SplitHashes(base::ByteView hashes);

// Something about the key with this hash.
using KeyTest = std::function<bool(base::ByteView key_hash)>;

// Fails with kInvalid unless `rwset` is a serialised kvrwset.KVRWSet with content.
base::Result<void> CheckPrivateSet(base::ByteView rwset);

// Returns the hashes of the keys that a serialised kvrwset.KVRWSet writes.
std::vector<std::string> WrittenKeyHashes(base::ByteView rwset);
// Returns the hashes of all keys that it names, 32 bytes each.
std::string NamedKeyHashes(base::ByteView rwset);

// The serialised kvrwset.KVRWSet without what it says of keys that have to go.
std::string WithoutKeys(base::ByteView rwset, const KeyTest& goes);

// Whether `rwset` has each of these writes, which have hashes instead of key and value, but for purged keys.
bool HasWrites(base::ByteView rwset, const std::vector<const state::KeyWrite*>& writes, const KeyTest& is_purged);

// Whether `rwset` is what the transaction says. A peer that has purged keys hands out the rest of a set, which must
// then have each key that is not purged here with the right value.
bool IsCommittedSet(base::ByteView rwset, const CommittedSet& committed, const KeyTest& is_purged);

}  // namespace grapevine::privatestore
