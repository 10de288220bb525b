// Judges the transactions of a chain, block after block, as every peer of its channel must: codes, changes of the world
// state, commit hashes (docs/protocol/validation.md).
//
// Synchronous and free of side effects: the caller stores what comes out.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/channel_config.h"
#include "state/block_step.h"
#include "state/state_reader.h"
#include "state/update_batch.h"
#include "validation/chaincode_definitions.h"
#include "validation/policy_resolver.h"
#include "validation/prepared_block.h"
#include "validation/signature_checker.h"

namespace grapevine::validation {

// Where a chain stands after the blocks that the world state has.
struct ChainPosition {
  std::uint64_t height = 0;      // number of the next block
  std::string commit_hash;       // the previous block's; empty if there is none
  msp::ChannelConfigPtr config;  // in force; null before block 0
};

// Whether a block below `height` has a transaction of this id (ledger::TransactionId), valid or not.
using FindTransactionId = std::function<base::Result<bool>(base::ByteView id, std::uint64_t height)>;

// The configuration in force, as the world state has it. `relatives`: see ChannelConfig.
base::Result<msp::ChannelConfigPtr> ConfigurationIn(const state::StateReader& state, std::string channel_id,
                                                    msp::ChannelConfig::Relatives relatives = {});

// One thread. What it is given must outlive it.
class ChainJudge {
 public:
  ChainJudge(const state::StateReader& state, state::StateDatabase database, FindTransactionId find_id,
             ChainPosition position);

  // Judges the next block, whose header and orderers' signatures were verified; block 0 is taken as it is. What it
  // returns must be in the world state before the next call. After an error nothing has changed here. kInvalid: the
  // protocol does not define the outcome of this block, so nobody can judge anything behind it; other errors are those
  // of reading, and trying again may help.
  base::Result<state::BlockChanges> Judge(const base::Bytes& block);
  // Judges a block whose preparation was done ahead. The preparation is repeated if the configuration has changed
  // since.
  base::Result<state::BlockChanges> Judge(const PreparedBlock& block);

  const ChainPosition& position() const { return position_; }

 private:
  struct Step;  // one block under judgement

  base::Result<state::BlockChanges> JudgeGenesis(const base::Bytes& block);
  base::Result<msp::ChannelConfigPtr> NextConfiguration(const Transaction& transaction) const;
  base::Result<void> JudgeTransaction(Step& step, std::size_t index);
  base::Result<Code> JudgeEndorserTransaction(Step& step, std::size_t index);
  base::Result<Code> JudgeNamespace(Step& step, std::size_t index, base::ByteView name_space);
  base::Result<void> CheckCollections(const ParsedBlock& block);
  base::Result<state::BlockChanges> Apply(const ParsedBlock& block, const std::vector<Code>& codes);
  void Use(msp::ChannelConfigPtr config);

  const state::StateReader& state_;
  state::StateDatabase database_;
  FindTransactionId find_id_;
  ChainPosition position_;
  SignatureChecker checker_;
  // These follow from the configuration in force.
  Rules rules_ = Rules::kV2_0;
  std::unique_ptr<PolicyResolver> policies_;
  std::unique_ptr<ChaincodeDefinitions> definitions_;
};

}  // namespace grapevine::validation
