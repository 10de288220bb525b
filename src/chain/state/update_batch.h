// What the valid transactions of a block change in the world state.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "state/key_changes.h"
#include "state/state_reader.h"

namespace grapevine::state {

struct NamespaceChanges {
  KeyChanges keys;
  std::map<std::string, KeyChanges, std::less<>> collections;  // by hash of the key
};

// One entry per key: the last transaction that touched it.
using UpdateBatch = std::map<std::string, NamespaceChanges, std::less<>>;

// Returns nothing if the batch does not touch the key. `collection` is empty for public keys.
std::optional<ChangedKey> FindChange(const UpdateBatch& batch, base::ByteView name_space, base::ByteView collection,
                                     base::ByteView key);

// Lists the writes and deletions of public keys by the valid transactions of a block. It owns copies of the keys.
class BlockHistory {
 public:
  using Visit = std::function<void(base::ByteView name_space, base::ByteView key, std::uint64_t transaction)>;

  // `transaction` is the index in the block.
  void Add(base::ByteView name_space, base::ByteView key, std::uint64_t transaction);
  void ForEach(const Visit& visit) const;
  bool empty() const { return runs_.empty(); }

 private:
  struct Run {
    std::string name_space;
    std::uint64_t transaction = 0;
    std::string keys{};  // Each follows its length.
  };

  std::vector<Run> runs_;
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
  BlockHistory history;
};

}  // namespace grapevine::state
