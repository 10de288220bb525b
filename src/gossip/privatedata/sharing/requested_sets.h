// Finds and reads the private data that another peer has asked for. Internal to the library. The functions run on
// workers, block on the disk, and return the errors of the store and of the chain.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "committer/state_view.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/transient_store.h"

namespace grapevine::privatedata {

struct SetReaders {
  privatestore::TransientReader pushed;
  privatestore::CommittedReader committed;
  std::shared_ptr<committer::StateView> chain;  // It is null unless the store is known to be this chain's.
  std::uint64_t collections_height = 0;         // The newest policies are known from this height on.
  std::uint64_t waiting_from = 0;               // Sets of blocks from here on may wait for their comparison.
};

// These digests name one block. There is at least one.
using WantedSets = std::vector<wire::PrivateDataDigest>;

struct FoundSet {
  wire::PrivateDataDigest digest;
  std::optional<privatestore::StoredSet> pushed;  // It is empty for the committed set at the digest's place.
  std::vector<std::string> policies;              // The requester must satisfy one of them.
  // These are the policies that the chain has for a pushed set. Unless there is none, it must satisfy one of these too.
  std::vector<std::string> chain_policies{};
};

struct FoundSets {
  std::size_t blocks = 0;  // So many blocks were searched.
  std::vector<FoundSet> sets{};
  // No validation, import or recovery hides sets of these blocks, or rights to them.
  std::set<std::uint64_t> final_blocks{};
};

// Searches the leading blocks for which the store alone can answer, until their sets exceed `max_bytes`.
base::Result<FoundSets> FindSettledSets(const SetReaders& readers, std::span<const WantedSets> blocks,
                                        std::size_t max_bytes);
// Searches one block, whose bytes are empty if the ledger lacks it.
base::Result<FoundSets> FindSets(const SetReaders& readers, const WantedSets& wanted, const base::Bytes& block);

struct ReadSets {
  std::vector<wire::PrivateDataElement> elements;
  std::size_t bytes = 0;
  bool is_cut = false;
};

// Reads as many sets as fit into an answer of `max_bytes` that has `used_bytes` already. An empty answer takes one set
// of any size.
base::Result<ReadSets> ReadFoundSets(const SetReaders& readers, const std::vector<FoundSet>& found,
                                     std::size_t used_bytes, std::size_t max_bytes);

}  // namespace grapevine::privatedata
