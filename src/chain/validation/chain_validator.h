// ChainValidator is the transaction validator of one channel. For each block in order, it computes what every Fabric
// peer must compute: the validation codes, the changes to the world state, and the commit hash
// (docs/protocol/validation.md).
//
// It is synchronous and writes nothing; the caller stores the results.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/channel_config.h"
#include "state/block_step.h"
#include "state/state_reader.h"
#include "state/update_batch.h"
#include "validation/chaincode_definitions.h"
#include "validation/policy_failure.h"
#include "validation/policy_resolver.h"
#include "validation/prepared_block.h"
#include "validation/signature_checker.h"

namespace grapevine::validation {

// The position in the chain up to which the world state has been updated.
struct ChainPosition {
  std::uint64_t height = 0;      // the number of the next block
  std::string commit_hash;       // the previous block's, or empty if there is none
  msp::ChannelConfigPtr config;  // the current configuration; null before block 0
};

// Returns whether a block below `height` has a transaction with this id (ledger::TransactionId), valid or not.
using FindTransactionId = std::function<base::Result<bool>(base::ByteView id, std::uint64_t height)>;

// Returns the channel configuration that is stored in the world state, or kNotFound. MSPs are shared with `relatives`
// where they are equal.
base::Result<msp::ChannelConfigPtr> ConfigurationIn(const state::StateReader& state, std::string channel_id,
                                                    msp::ChannelConfig::Relatives relatives = {});

// Construct it at the position of the world state. Then call Validate for each block, and apply the returned changes to
// `state` before the next call. Use it on one thread at a time. `state`, and everything that `find_id` uses, must
// outlive it.
class ChainValidator {
 public:
  ChainValidator(const state::StateReader& state, state::StateDatabase database, FindTransactionId find_id,
                 ChainPosition position);

  // Validates the next block, whose header and orderer signatures the caller has verified. The transaction of block 0
  // is valid without checks. After an error the position is unchanged.
  //
  // kInvalid means that the block's result cannot be determined, so no later block can be validated either: Fabric does
  // not define it, or it needs a validation plugin or an undecided Idemix verdict. Other errors come from reading the
  // state, and a retry may succeed.
  base::Result<state::BlockChanges> Validate(const base::Bytes& block);
  // Validates a block that was parsed, and whose signatures were checked, in advance. That work is repeated if the
  // configuration has changed since.
  base::Result<state::BlockChanges> Validate(const PreparedBlock& block);
  // Applies the next block with the validation codes in its metadata, which the caller trusts, as Fabric does when it
  // rebuilds its databases. A block without codes is validated. The errors are those of Validate; kInvalid also says
  // that the block has another commit hash than its transactions give.
  base::Result<state::BlockChanges> Replay(const ParsedBlock& block);

  // Checks only the endorsements of some transactions of the next block, given in ascending order, and returns their
  // failures. They must include the transactions that change the policies of their keys. Only their signatures need to
  // be checked, under the position's configuration. The position is unchanged; the errors are those of Validate.
  base::Result<std::vector<PolicyFailure>> FindPolicyFailures(const PreparedBlock& block,
                                                              std::span<const std::size_t> transactions);

  const ChainPosition& position() const { return position_; }
  // Returns the failed endorsement policies of the last block. There are none after Replay has trusted its codes.
  const std::vector<PolicyFailure>& policy_failures() const { return policy_failures_; }

 private:
  struct Step;  // the state of the block that is being validated

  base::Result<state::BlockChanges> ValidateGenesis(const base::Bytes& block);
  base::Result<msp::ChannelConfigPtr> NextConfiguration(const Transaction& transaction) const;
  base::Result<void> ValidateTransaction(Step& step, std::size_t index);
  base::Result<Code> ValidateEndorserTransaction(Step& step, std::size_t index);
  base::Result<void> WeighPolicyChanges(Step& step, std::size_t index, const state::NamespaceSet& set);
  base::Result<Code> ValidateNamespace(Step& step, std::size_t index, base::ByteView name_space);
  base::Result<void> CheckCollections(const ParsedBlock& block);
  base::Result<state::BlockChanges> Apply(const ParsedBlock& block, const std::vector<Code>& codes);
  base::Result<state::BlockChanges> ChangesOf(const state::CheckedBlock& block);
  void Advance(const state::BlockChanges& changes);
  void Use(msp::ChannelConfigPtr config);

  const state::StateReader& state_;
  state::StateDatabase database_;
  FindTransactionId find_id_;
  ChainPosition position_;
  SignatureChecker checker_;
  std::vector<PolicyFailure> policy_failures_;
  // These are derived from the current configuration.
  Rules rules_ = Rules::kV2_0;
  std::unique_ptr<PolicyResolver> policies_;
  std::unique_ptr<ChaincodeDefinitions> definitions_;
};

}  // namespace grapevine::validation
