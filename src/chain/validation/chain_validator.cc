#include "validation/chain_validator.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "base/error_cause.h"
#include "common/common.pb.h"
#include "ledger/transaction_codes.h"
#include "msp/config_update.h"
#include "validation/ambiguous_hash.h"
#include "validation/endorsement_validator.h"
#include "validation/legacy_validator.h"
#include "validation/unverified_signers.h"

namespace grapevine::validation {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

bool WritesTo(const state::NamespaceSet& set) {
  if (!set.writes.empty() || !set.metadata_writes.empty()) return true;
  return std::ranges::any_of(set.collections, [](const state::CollectionSet& collection) {
    return !collection.writes.empty() || !collection.metadata_writes.empty();
  });
}

bool SetsKeyPolicies(const state::NamespaceSet& set) {
  const auto sets_any = [](const auto& part) { return !part.metadata_writes.empty(); };
  return sets_any(set) || std::ranges::any_of(set.collections, sets_any);
}

// Marks duplicates: among valid transactions with the same id only the first one counts.
void MarkDuplicates(const ParsedBlock& block, std::vector<Code>& codes) {
  std::set<ByteView> ids;
  for (std::size_t i = 0; i < codes.size(); ++i) {
    const Transaction& transaction = block.transactions[i];
    if (codes[i] != Code::kValid || transaction.type != ::common::ENDORSER_TRANSACTION) continue;
    if (!ids.insert(transaction.id).second) codes[i] = Code::kDuplicateId;
  }
}

// Checks the commit hash of `changes` against the block's. If both can be right, `changes` gets the block's, from which
// the recorded hashes of the later blocks continue.
Result<void> MatchRecordedHash(const ParsedBlock& block, state::StateDatabase database, state::BlockChanges& changes) {
  const auto recorded = ledger::RecordedCommitHash(block.view);
  // A peer that joined before Fabric 1.4.2 records no commit hashes, and none can be computed after its snapshot.
  if (changes.commit_hash.empty() || (recorded && (recorded->empty() || *recorded == changes.commit_hash))) return {};
  if (!recorded || !HasAmbiguousCommitHash(block, changes.codes, database)) {
    return base::WithCause(
        base::ErrorCause::kOtherCommitHash,
        Fail(ErrorCode::kInvalid, "block {} has the commit hash {}, but its valid transactions give {}", block.number(),
             recorded ? base::ToHex(*recorded) : "(damaged)", base::ToHex(changes.commit_hash)));
  }
  changes.commit_hash = *recorded;
  return {};
}

}  // namespace

Result<msp::ChannelConfigPtr> ConfigurationIn(const state::StateReader& state, std::string channel_id,
                                              msp::ChannelConfig::Relatives relatives) {
  GRAPEVINE_ASSIGN(const auto& stored, state.Get({}, state::kConfigurationKey));
  if (!stored) {
    return Fail(ErrorCode::kNotFound, "the world state of channel '{}' has no configuration", channel_id);
  }
  return msp::ChannelConfig::FromEnvelope(std::move(channel_id), stored->value, relatives);
}

struct ChainValidator::Step {
  Step(const PreparedBlock& prepared_block, Rules rules, const state::StateReader& state,
       ChaincodeDefinitions& definitions, PolicyResolver& policies)
      : prepared(prepared_block),
        codes(prepared.signers.size(), Code::kNotValidated),
        endorsements(prepared, rules, state, policies),
        legacy(prepared, state, definitions, policies, endorsements) {}

  const PreparedBlock& prepared;
  std::vector<Code> codes;
  EndorsementValidator endorsements;
  LegacyValidator legacy;             // used below capability V2_0
  msp::ChannelConfigPtr next_config;  // set if the block changes the configuration
};

ChainValidator::ChainValidator(const state::StateReader& state, state::StateDatabase database,
                               FindTransactionId find_id, ChainPosition position)
    : state_(state), database_(database), find_id_(std::move(find_id)), position_(std::move(position)) {
  if (position_.config != nullptr) Use(position_.config);
}

void ChainValidator::Use(msp::ChannelConfigPtr config) {
  position_.config = std::move(config);
  checker_ = SignatureChecker();  // The old checker has cached results of the old configuration.
  rules_ = RulesOf(*position_.config);
  const bool is_legacy = rules_ < Rules::kV2_0;
  policies_ = std::make_unique<PolicyResolver>(position_.config,
                                               is_legacy ? msp::PolicyVersions::kZero : msp::PolicyVersions::kAll);
  definitions_ = std::make_unique<ChaincodeDefinitions>(state_, database_, is_legacy);
}

Result<state::BlockChanges> ChainValidator::Validate(const base::Bytes& block) {
  if (position_.height == 0) return ValidateGenesis(block);
  GRAPEVINE_ASSIGN(auto&& prepared, PreparedBlock::Parse(block, position_.config));
  prepared.CheckSignatures(checker_);
  return Validate(prepared);
}

Result<state::BlockChanges> ChainValidator::ValidateGenesis(const base::Bytes& block) {
  GRAPEVINE_ASSIGN(auto&& config, msp::ChannelConfig::FromBlock(block));
  GRAPEVINE_ASSIGN(const auto& parsed, ParsedBlock::Parse(block));
  if (parsed.number() != 0) return Fail(ErrorCode::kInvalid, "expected block 0, got block {}", parsed.number());
  Use(std::move(config));
  return Apply(parsed, {Code::kValid});
}

Result<state::BlockChanges> ChainValidator::Validate(const PreparedBlock& prepared) {
  if (prepared.config != position_.config) return Validate(prepared.block.bytes);
  const std::uint64_t number = prepared.block.number();
  if (number != position_.height) {
    return Fail(ErrorCode::kInvalid, "expected block {}, got block {}", position_.height, number);
  }
  Step step(prepared, rules_, state_, *definitions_, *policies_);
  const ParsedBlock& block = step.prepared.block;
  for (std::size_t i = 0; i < step.codes.size(); ++i) {
    if (auto validated = ValidateTransaction(step, i); !validated) {
      return base::Wrap(validated.error(), "block {}, transaction {}", number, i);
    }
  }
  if (rules_ >= Rules::kV1_1) MarkDuplicates(block, step.codes);
  if (rules_ < Rules::kV2_0) step.legacy.MarkUpgradeConflicts(step.codes);
  if (auto good = CheckCollections(block); !good) return base::Wrap(good.error(), "block {}", number);
  auto changes = Apply(block, step.codes);
  if (changes) policy_failures_ = step.endorsements.TakeFailures();
  if (changes && step.next_config != nullptr) Use(std::move(step.next_config));
  return changes;
}

Result<std::vector<PolicyFailure>> ChainValidator::FindPolicyFailures(const PreparedBlock& block,
                                                                      std::span<const std::size_t> transactions) {
  Step step(block, rules_, state_, *definitions_, *policies_);
  for (const std::size_t index : transactions) {
    GRAPEVINE_TRY(ValidateTransaction(step, index));
  }
  return step.endorsements.TakeFailures();
}

Result<void> ChainValidator::ValidateTransaction(Step& step, std::size_t index) {
  const Transaction& transaction = step.prepared.block.transactions[index];
  Code& code = step.codes[index];
  const bool has_headers = transaction.form == Code::kValid || transaction.stage != Transaction::Stage::kHeaders;
  if (has_headers && step.prepared.signers[index].creator == nullptr) {
    if (const TransactionSigners& signers = step.prepared.signers[index]; signers.undecided_creator != nullptr) {
      return Fail(ErrorCode::kInvalid, "{}; only a Fabric peer can validate this channel further",
                  signers.idemix_problem);
    }
    GRAPEVINE_TRY(CheckCreatorIsVerified(step.prepared.signers[index]));
    code = Code::kBadCreatorSignature;
    return {};
  }
  if (transaction.form != Code::kValid && transaction.stage != Transaction::Stage::kContent) {
    code = transaction.form;
    return {};
  }
  if (transaction.type == ::common::CONFIG) {
    if (const auto follows = msp::CheckNextConfig(*position_.config, transaction.data); !follows) {
      return Fail(ErrorCode::kInvalid, "{}", follows.error().message);
    }
    GRAPEVINE_ASSIGN(step.next_config, NextConfiguration(transaction));
    code = Code::kValid;
    return {};
  }
  GRAPEVINE_ASSIGN(code, ValidateEndorserTransaction(step, index));
  return {};
}

// Parses the configuration in a CONFIG transaction, without checking its update. Replay relies on the Fabric peer for
// that, whose release may have accepted certificates that today's rules refuse.
Result<msp::ChannelConfigPtr> ChainValidator::NextConfiguration(const Transaction& transaction) const {
  auto config =
      msp::ChannelConfig::FromEnvelope(position_.config->channel_id(), transaction.data, {&position_.config, 1});
  if (!config) return config;
  if ((*config)->sequence() != position_.config->sequence() + 1) {
    return Fail(ErrorCode::kInvalid, "configuration {} follows configuration {}", (*config)->sequence(),
                position_.config->sequence());
  }
  return config;
}

Result<Code> ChainValidator::ValidateEndorserTransaction(Step& step, std::size_t index) {
  const Transaction& transaction = step.prepared.block.transactions[index];
  GRAPEVINE_ASSIGN(const auto& known, find_id_(transaction.id, position_.height));
  if (known) return Code::kDuplicateId;
  if (transaction.form != Code::kValid) return transaction.form;
  if (rules_ < Rules::kV2_0) return step.legacy.Validate(index);
  const ByteView invoked = transaction.chaincode->name;
  GRAPEVINE_ASSIGN(Code code, ValidateNamespace(step, index, invoked));
  for (const state::NamespaceSet& set : transaction.results->namespaces) {
    if (set.name == invoked || !WritesTo(set)) continue;
    if (code == Code::kValid) {
      GRAPEVINE_ASSIGN(code, ValidateNamespace(step, index, set.name));
    } else if (code == Code::kEndorsementPolicyFailure) {
      GRAPEVINE_TRY(WeighPolicyChanges(step, index, set));
    }
  }
  if (code == Code::kValid) {
    GRAPEVINE_TRY(step.endorsements.CheckDetermined(index));
  }
  return code;
}

// Looks at a further namespace of a transaction that has failed a policy. Fabric visits the namespaces in a random
// order and ends at the first refusal, so a change of a key's policy is certain not to count only if it is refused too.
Result<void> ChainValidator::WeighPolicyChanges(Step& step, std::size_t index, const state::NamespaceSet& set) {
  if (!SetsKeyPolicies(set)) return {};
  step.endorsements.NoteRefusal(index);
  const auto code = ValidateNamespace(step, index, set.name);
  if (!code && code.error().code != ErrorCode::kInvalid) return std::unexpected(code.error());
  if (!code || *code == Code::kValid) step.endorsements.NoteUndetermined(index, set.name);
  return {};
}

Result<Code> ChainValidator::ValidateNamespace(Step& step, std::size_t index, ByteView name_space) {
  GRAPEVINE_ASSIGN(const auto& definition, definitions_->Find(name_space));
  if (definition == nullptr) return Code::kInvalidChaincode;
  msp::PolicyPtr policy;
  if (name_space == kLifecycleNamespace) {
    policy = policies_->Lifecycle();
  } else {
    if (definition->plugin.empty() || definition->policy.empty()) return Code::kInvalidChaincode;
    if (definition->plugin != kBuiltInPlugin) {
      return Fail(ErrorCode::kInvalid, "chaincode '{}' is validated by the plugin '{}', which is not here", name_space,
                  definition->plugin);
    }
    policy = policies_->Application(definition->policy);
  }
  GRAPEVINE_ASSIGN(const auto& may_write, step.endorsements.MayWrite(index, name_space, *definition, policy));
  return may_write ? Code::kValid : Code::kEndorsementPolicyFailure;
}

// Fails if a transaction, even an invalid one, writes to a collection that does not exist. It would be undefined which
// peers should have its private data.
Result<void> ChainValidator::CheckCollections(const ParsedBlock& block) {
  // The collections of `_lifecycle` count under every capability, as they do in Fabric's ledger.
  ChaincodeDefinitions of_ledger(state_, database_, false);
  ChaincodeDefinitions& definitions = rules_ < Rules::kV2_0 ? of_ledger : *definitions_;
  for (std::size_t i = 0; i < block.transactions.size(); ++i) {
    const Transaction& transaction = block.transactions[i];
    if (transaction.type != ::common::ENDORSER_TRANSACTION || !transaction.results) continue;
    for (const state::NamespaceSet& set : transaction.results->namespaces) {
      for (const state::CollectionSet& collection : set.collections) {
        if (collection.writes.empty() && collection.metadata_writes.empty()) continue;
        const auto definition = definitions.Find(set.name);
        if (!definition) return base::Wrap(definition.error(), "transaction {}", i);
        if (*definition != nullptr && (*definition)->HasCollection(collection.name)) continue;
        return Fail(ErrorCode::kInvalid,
                    "transaction {} writes to collection '{}' of chaincode '{}', which does not exist: the protocol "
                    "does not define the outcome",
                    i, collection.name, set.name);
      }
    }
  }
  return {};
}

Result<state::BlockChanges> ChainValidator::Apply(const ParsedBlock& block, const std::vector<Code>& codes) {
  const std::string hash = block.view.header.Hash().ToString();
  state::CheckedBlock checked{block.number(), hash, {}, position_.commit_hash};
  for (std::size_t i = 0; i < codes.size(); ++i) {
    const Transaction& transaction = block.transactions[i];
    const bool is_config = transaction.type == ::common::CONFIG;
    checked.transactions.push_back({static_cast<std::uint8_t>(codes[i]),
                                    !is_config && transaction.results ? &*transaction.results : nullptr,
                                    is_config ? transaction.data : ByteView()});
  }
  auto changes = ChangesOf(checked);
  if (changes) Advance(*changes);
  return changes;
}

Result<state::BlockChanges> ChainValidator::Replay(const ParsedBlock& block) {
  const auto codes = ledger::TransactionCodes(block.view);
  if (position_.height == 0 || block.number() != position_.height || !codes || codes->contains(ledger::kNotValidated)) {
    return Validate(block.bytes);
  }
  const std::string hash = block.view.header.Hash().ToString();
  state::CheckedBlock checked{block.number(), hash, {}, position_.commit_hash, /*has_final_codes=*/true};
  const state::ReadWriteSet no_writes;  // Fabric ignores valid transactions of the types that it has retired.
  msp::ChannelConfigPtr next_config;
  for (std::size_t i = 0; i < codes->size(); ++i) {
    const Transaction& transaction = block.transactions[i];
    auto& applied = checked.transactions.emplace_back(
        state::CheckedTransaction{static_cast<std::uint8_t>((*codes)[i]), &no_writes, {}});
    if (applied.code != state::kValid) continue;
    if (transaction.type == ::common::CONFIG) {
      auto config = NextConfiguration(transaction);
      if (!config) return base::Wrap(config.error(), "block {}, transaction {}", block.number(), i);
      next_config = std::move(*config);
      applied = {state::kValid, nullptr, transaction.data};
    } else if (transaction.type == ::common::ENDORSER_TRANSACTION) {
      if (!transaction.results) {
        return Fail(ErrorCode::kInvalid, "block {}, transaction {} is recorded as valid, but its results do not decode",
                    block.number(), i);
      }
      applied.results = &*transaction.results;
    }
  }
  auto changes = ChangesOf(checked);
  if (!changes) return changes;
  GRAPEVINE_TRY(MatchRecordedHash(block, database_, *changes));
  Advance(*changes);
  if (next_config != nullptr) Use(std::move(next_config));
  return changes;
}

Result<state::BlockChanges> ChainValidator::ChangesOf(const state::CheckedBlock& block) {
  ChaincodeDefinitions of_ledger(state_, database_, false);
  ChaincodeDefinitions& definitions = rules_ < Rules::kV2_0 ? of_ledger : *definitions_;
  const auto block_to_live = [&](ByteView chaincode, ByteView collection) {
    return definitions.BlockToLive(chaincode, collection);
  };
  return state::ApplyBlock(block, state_, database_, block_to_live);
}

void ChainValidator::Advance(const state::BlockChanges& changes) {
  definitions_->Forget(changes.updates);
  policy_failures_.clear();
  ++position_.height;
  position_.commit_hash = changes.commit_hash;
}

}  // namespace grapevine::validation
