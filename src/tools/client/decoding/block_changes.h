// What the valid transactions of earlier blocks did to keys, for the explanations of invalid transactions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "committer/state_view.h"

namespace grapevine::tools {

class RemoteLedger;

// All searches of one BlockChanges together stay within these bounds.
struct SearchBounds {
  std::size_t blocks = 2000;
  std::size_t bytes = 32UL << 20;
  std::size_t visits = 1'000'000;  // of blocks, including those that were read before
  std::size_t least_blocks = 0;    // So many are read even from a remote peer that has become overdue.
};

// Serves one job, and reads each block once. Calls block on the disk or the network. `blocks` must outlive it.
class BlockChanges {
 public:
  using Key = std::pair<std::string, std::string>;  // A private key has its HashedNamespace and its hash.
  // What a valid transaction did to a key.
  struct Change {
    state::Version version;
    bool deletes = false;
    std::optional<std::string> value{};  // Its text is kept only for definitions.
    std::optional<std::string> metadata{};
    std::optional<state::Version> previous{};  // The transaction has read the key in this version.
    bool creates = false;                      // It has read that the key did not exist.

    // Returns the place before which the search for the key's previous change continues.
    state::Version Next() const {
      return previous ? state::Version{previous->block, previous->transaction + 1} : version;
    }
  };
  struct Block {
    std::map<Key, std::vector<Change>> changes;  // The oldest change of a key is first.
    std::vector<std::string> ids;                // Invalid transactions have empty ones.
  };

  BlockChanges(const committer::StateView& blocks, SearchBounds bounds);

  // The result is valid as long as this object. kExhausted means that `percent` of the bounds are used up.
  base::Result<const Block*> Read(std::uint64_t number, std::size_t percent = 100);

 private:
  const committer::StateView& blocks_;
  const RemoteLedger* const remote_;
  const SearchBounds bounds_;
  std::map<std::uint64_t, Block> by_number_;
  std::size_t read_bytes_ = 0;
  std::size_t visits_ = 0;
};

// Tells whether the namespace is that of one of the two lifecycles.
bool HoldsDefinitions(base::ByteView name_space);

}  // namespace grapevine::tools
