#include "validation/endorsement_validator.h"

#include <algorithm>
#include <string>
#include <utility>

#include "validation/anonymous_signers.h"
#include "validation/unverified_signers.h"

namespace grapevine::validation {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

struct EndorsementValidator::Question {
  std::size_t transaction;
  ByteView name_space;
  const ChaincodeDefinition& definition;
  const msp::PolicyPtr& policy;
  const TransactionSigners& signers;
  const msp::MspManager& manager;
  std::vector<msp::PolicyPtr> satisfied = {};
  // These say what was asked last, which after a refusal is its reason.
  PolicyFailure::Kind owner = PolicyFailure::Kind::kChaincode;
  ByteView collection = {};
  ByteView key = {};
  Permission permission = {};

  // Each policy is asked once.
  Result<bool> Satisfies(const msp::PolicyPtr& asked) {
    if (std::ranges::find(satisfied, asked) != satisfied.end()) return true;
    GRAPEVINE_TRY(CheckDecided(*asked, manager, signers));
    GRAPEVINE_TRY(CheckNeedsNoUnverified(*asked, manager, signers));
    if (!asked->EvaluateSigners(signers.endorsers)) return false;
    satisfied.push_back(asked);
    return true;
  }
};

EndorsementValidator::EndorsementValidator(const PreparedBlock& block, Rules rules, const state::StateReader& state,
                                           PolicyResolver& policies)
    : block_(block), rules_(rules), state_(state), policies_(policies), permissions_(block.signers.size()) {
  if (rules < Rules::kV1_3) return;
  for (std::size_t i = 0; i < permissions_.size(); ++i) NoteMetadataWrites(i);
}

void EndorsementValidator::NoteMetadataWrites(std::size_t transaction) {
  const auto& results = block_.block.transactions[transaction].results;
  if (!results) return;
  const auto note = [&](ByteView name_space, ByteView collection, const std::vector<state::MetadataWrite>& writes) {
    for (const auto& write : writes) metadata_writes_[{name_space, collection, write.key}].push_back(transaction);
  };
  for (const state::NamespaceSet& set : results->namespaces) {
    note(set.name, {}, set.metadata_writes);
    for (const state::CollectionSet& collection : set.collections) {
      note(set.name, collection.name, collection.metadata_writes);
    }
  }
}

Result<bool> EndorsementValidator::MayWrite(std::size_t transaction, ByteView name_space,
                                            const ChaincodeDefinition& definition, const msp::PolicyPtr& policy) {
  Question question{
      transaction, name_space, definition, policy, block_.signers[transaction], block_.config->msp_manager()};
  const auto answer = Answer(question);
  if (answer && *answer) permissions_[transaction].emplace(name_space, question.permission);
  if (answer && !*answer && refused_ != transaction) {
    failures_.push_back({transaction, question.owner, std::string(name_space), std::string(question.collection),
                         std::string(question.key)});
  }
  return answer;
}

Result<void> EndorsementValidator::CheckDetermined(std::size_t transaction) const {
  for (const auto& [name_space, permission] : permissions_[transaction]) {
    if (!permission.doubt) continue;
    return Fail(ErrorCode::kInvalid,
                "it writes a key of '{}' whose policy transaction {} changes, which was refused for another chaincode: "
                "the protocol does not define whether that change counts",
                name_space, *permission.doubt);
  }
  return {};
}

void EndorsementValidator::NoteUndetermined(std::size_t transaction, ByteView name_space) {
  permissions_[transaction][name_space].doubt = transaction;
}

Result<bool> EndorsementValidator::Answer(Question& question) {
  if (rules_ < Rules::kV1_3) {
    if (question.signers.has_garbage_endorser) return false;
    return question.Satisfies(question.policy);
  }
  bool writes = false;
  const auto check = [&](ByteView collection, const auto& keys) -> Result<bool> {
    for (const auto& write : keys) {
      writes = true;
      const auto may_write = MayWriteKey(question, collection, write.key);
      if (!may_write || !*may_write) return may_write;
    }
    return true;
  };
  for (const state::NamespaceSet& set : block_.block.transactions[question.transaction].results->namespaces) {
    if (set.name != question.name_space) continue;
    if (auto good = check({}, set.writes); !good || !*good) return good;
    if (auto good = check({}, set.metadata_writes); !good || !*good) return good;
    for (const state::CollectionSet& collection : set.collections) {
      if (auto good = check(collection.name, collection.writes); !good || !*good) return good;
    }
    for (const state::CollectionSet& collection : set.collections) {
      if (auto good = check(collection.name, collection.metadata_writes); !good || !*good) return good;
    }
  }
  if (writes) return true;
  return question.Satisfies(question.policy);
}

Result<bool> EndorsementValidator::MayWriteKey(Question& question, ByteView collection, ByteView key) {
  question.collection = collection;
  question.key = key;
  question.owner = PolicyFailure::Kind::kChangedKey;
  if (HasNewPolicy(question, collection, key)) return false;
  GRAPEVINE_ASSIGN(const auto& own_policy, PolicyOfKey(question.name_space, collection, key));
  if (!own_policy.empty()) {
    question.owner = PolicyFailure::Kind::kKey;
    return question.Satisfies(policies_.Signature(own_policy));
  }
  question.owner = PolicyFailure::Kind::kChaincode;
  if (collection.empty() || rules_ < Rules::kV2_0) return question.Satisfies(question.policy);
  const msp::PolicyPtr policy = PolicyOfCollection(question, collection);
  if (policy != nullptr) question.owner = PolicyFailure::Kind::kCollection;
  return question.Satisfies(policy != nullptr ? policy : question.policy);
}

bool EndorsementValidator::HasNewPolicy(Question& question, ByteView collection, ByteView key) const {
  const auto writers = metadata_writes_.find({question.name_space, collection, key});
  if (writers == metadata_writes_.end()) return false;
  for (const std::size_t writer : writers->second) {
    if (writer >= question.transaction) break;
    const auto permission = permissions_[writer].find(question.name_space);
    if (permission == permissions_[writer].end()) continue;
    if (!permission->second.doubt) return true;
    question.permission = permission->second;
  }
  return false;
}

Result<std::string> EndorsementValidator::PolicyOfKey(ByteView name_space, ByteView collection, ByteView key) const {
  const auto metadata = collection.empty() ? state_.MetadataOf(name_space, key)
                                           : state_.MetadataOf(state::HashedNamespace(name_space, collection), key);
  if (!metadata) return std::unexpected(metadata.error());
  return KeyPolicyIn(*metadata);
}

msp::PolicyPtr EndorsementValidator::PolicyOfCollection(const Question& question, ByteView collection) {
  if (question.definition.is_legacy) return nullptr;
  if (collection.starts_with(kImplicitCollectionPrefix)) {
    return policies_.ImplicitCollection(std::string(collection.substr(kImplicitCollectionPrefix.size())));
  }
  const auto found = question.definition.collections->find(collection);
  if (found == question.definition.collections->end()) {
    return msp::MakeRejectingPolicy("of collection " + std::string(collection));
  }
  const std::string& own_policy = found->second.endorsement_policy;
  return own_policy.empty() ? msp::PolicyPtr() : policies_.Application(own_policy);
}

}  // namespace grapevine::validation
