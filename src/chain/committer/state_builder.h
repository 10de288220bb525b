// Validates the blocks of one channel in order and writes what comes of them to its world state.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "committer/read_ahead.h"
#include "committer/state_folder.h"
#include "committer/transaction_id_filter.h"
#include "committer/validated_blocks.h"
#include "ledger/block_store.h"
#include "state/memory_state.h"
#include "state/remembered_state.h"
#include "validation/chain_validator.h"

namespace grapevine::committer {

class CommitHashLog;

// What transactions are counted by; names are Fabric's.
struct TransactionKind {
  std::string type;
  std::string chaincode;  // name:version
  std::string code;

  friend auto operator<=>(const TransactionKind&, const TransactionKind&) = default;
};

// Stands for the chaincode definitions and approvals of a world state. Another object replaces it when a block changes
// them, and when the state is opened. So whatever was read from them holds while the pointer stays the same.
struct DefinitionsVersion {};

// Where a chain stands whose blocks below `height` are validated and durable in the world state.
struct ValidatedChain {
  std::uint64_t height = 0;
  msp::ChannelConfigPtr config;  // in force; null before block 0
  std::uint64_t config_number = 0;
  std::shared_ptr<const DefinitionsVersion> definitions{};
};

// A chain with its world state, which later blocks do not change.
struct FrozenChain : ValidatedChain {
  std::shared_ptr<const OpenState> state{};  // It is null if the database has given no snapshot.
  std::uint64_t public_from = 0;             // No block from this one on touches a collection.
};

// All calls block on the disk: from one worker job at a time.
class StateBuilder {
 public:
  // Where the world state ends, according to the ledger that it is of. kCorrupt: it is damaged, or belongs to other
  // blocks than the `ledger_height` that are there; then the folder is to be removed. A new one begins with the
  // folder's snapshot, if there is one, which takes long: kCancelled if `stop` asks for it, kInvalid if the snapshot is
  // damaged. `relative`: a configuration that may have the same MSPs (msp::ChannelConfig); null: none.
  static base::Result<std::unique_ptr<StateBuilder>> Open(StateFolder& folder, const ledger::BlockReader& blocks,
                                                          std::uint64_t ledger_height, const std::string& channel,
                                                          state::StateDatabase database,
                                                          const std::stop_token& stop = {},
                                                          const msp::ChannelConfigPtr& relative = nullptr);

  // Records the commit hashes beside the blocks from now on, and refuses a block that had another one (CommitHashLog).
  // Call it before Validate.
  base::Result<void> KeepCommitHashes(const std::stop_token& stop);

  struct CommittedBlock {
    std::uint64_t number = 0;
    std::size_t transactions = 0;
    std::string commit_hash;  // empty if the chain has none
  };
  struct Outcome {
    ValidatedChain chain;
    std::map<TransactionKind, std::uint64_t> transactions;
    // The reason why the next block is not validated. kInvalid: no peer can validate it; kCorrupt as for Open; after
    // others the builder is of no use any more, and a new one goes on.
    std::optional<base::Error> error;
    std::vector<CommittedBlock> blocks{};        // that have become durable
    std::vector<FrozenChain> steps{};            // The last one is at `chain`.
    std::uint64_t revoking_height = 0;           // The block before it is the last that revokes access to a collection.
    std::vector<std::string> idemix_problems{};  // These are lines for the log, at most one for each block.
    std::vector<std::string> policy_failures{};  // These are lines for the log, one for each transaction.
  };
  // The next blocks of the chain. They are durable together; `validated` runs before they are written.
  // From block `steps_from` on, the outcome has a step before each block that touches a collection.
  Outcome Validate(std::vector<NextBlock> blocks, base::Task validated = [] {}, std::uint64_t steps_from = UINT64_MAX);
  // Returns a snapshot of the state, or null if the database gives none.
  std::shared_ptr<const OpenState> Freeze() const;

  const ValidatedChain& chain() const { return chain_; }
  // The blocks below this height are applied with the codes that a Fabric peer has recorded in them.
  std::uint64_t trusted_height() const { return trusted_height_; }
  std::shared_ptr<const OpenState> state() const { return state_; }

 private:
  StateBuilder(std::shared_ptr<OpenState> state, const ledger::BlockReader& blocks, state::StateDatabase database,
               ValidatedChain chain, std::string commit_hash, std::uint64_t trusted_height);
  base::Result<state::BlockChanges> ValidateAndCompare(const NextBlock& block);
  base::Result<state::BlockChanges> ValidateOne(const NextBlock& block);
  base::Result<bool> HasTransaction(base::ByteView id, std::uint64_t height) const;

  std::shared_ptr<OpenState> state_;
  ledger::BlockReader blocks_;
  state::RememberedState written_;
  state::MemoryState pending_;  // what is not written yet, over what is
  validation::ChainValidator validator_;
  ValidatedChain chain_;
  std::uint64_t trusted_height_;
  // Only a builder that validates from block 0 on sees all ids.
  TransactionIdFilter ids_{chain_.height == 0 && trusted_height_ <= 1};
  std::shared_ptr<CommitHashLog> hashes_;  // It is null without KeepCommitHashes.
  bool has_indexes_ = false;               // only a peer that answers rich queries updates their indexes
};

}  // namespace grapevine::committer
