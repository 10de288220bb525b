// What the valid transactions of a block change in the world state.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "state/state_reader.h"

namespace grapevine::state {

// Key -> what it is now. An empty value means that the key is deleted.
using KeyChanges = std::map<std::string, StoredValue, std::less<>>;

inline bool IsDeletion(const StoredValue& change) { return change.value.empty(); }

struct NamespaceChanges {
  KeyChanges keys;
  std::map<std::string, KeyChanges, std::less<>> collections;  // by hash of the key
};

// One entry per key: the last transaction that touched it.
using UpdateBatch = std::map<std::string, NamespaceChanges, std::less<>>;

// Null if the batch does not touch the key. `collection` is empty for public keys.
const StoredValue* FindChange(const UpdateBatch& batch, base::ByteView name_space, base::ByteView collection,
                              base::ByteView key);

// A write or deletion of a public key by a valid transaction.
struct HistoryEntry {
  std::string name_space;
  std::string key;
  std::uint64_t transaction = 0;  // its index in the block

  friend auto operator<=>(const HistoryEntry&, const HistoryEntry&) = default;
};

// Everything that applying a block does to the state.
struct BlockChanges {
  std::uint64_t number = 0;
  std::string block_hash;   // the header hash
  std::string codes;        // final, one byte per transaction: slot 2 of the block's metadata
  std::string commit_hash;  // slot 4; empty if there is none
  UpdateBatch updates;
  std::vector<ExpiringKey> expired;                             // deleted beside the updates
  std::vector<std::pair<std::uint64_t, ExpiringKey>> expiring;  // and the block with which each one's life ends
  std::vector<HistoryEntry> history;
};

}  // namespace grapevine::state
