// Makes the ledger of a peer with CouchDB whose commit hashes part from Grapevine's at one block.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "ledger/transaction_codes.h"
#include "ledger/transaction_id.h"
#include "state/commit_hash.h"
#include "state/memory_state.h"
#include "support/paths.h"
#include "support/whole_file.h"
#include "validation/chain_validator.h"

namespace grapevine::validation::testing {

// This is the first block of the recorded chain "state" that sets a key's policy without its value.
inline constexpr std::uint64_t kAmbiguousBlock = 24;

// Returns that chain's first blocks. Block `parting` has another hash, from which the later ones continue.
inline std::vector<base::Bytes> ChainWithOtherHashAt(std::uint64_t parting) {
  state::MemoryState memory;
  std::set<std::string, std::less<>> ids;
  ChainValidator validator(memory, state::StateDatabase::kCouchDb,
                           [&](base::ByteView id, std::uint64_t) -> base::Result<bool> { return ids.contains(id); },
                           {});
  std::vector<base::Bytes> blocks;
  std::string hash;
  for (std::uint64_t number = 0; number <= kAmbiguousBlock + 4; ++number) {
    const base::Bytes block(grapevine::testing::WholeFile(grapevine::testing::TestData() /
                                                          fmt::format("validation/state/blocks/{}.block", number)));
    const state::BlockChanges changes = validator.Validate(block).value();
    if (number > 0)
      hash = number == parting ? std::string(32, 'x') : state::CommitHash(changes.codes, changes.updates, hash);
    const std::string slot = hash.empty() ? "" : "\x0a\x20" + hash;
    ledger::BlockView view = ledger::ParseBlock(block).value();
    view.metadata.at(ledger::kTransactionsFilterSlot) = changes.codes;
    view.metadata.at(ledger::kCommitHashSlot) = slot;
    blocks.emplace_back(ledger::SerializeBlock(view));
    for (const base::ByteView transaction : view.transactions) ids.insert(ledger::TransactionId(transaction));
    memory.Apply(changes);
  }
  return blocks;
}

}  // namespace grapevine::validation::testing
