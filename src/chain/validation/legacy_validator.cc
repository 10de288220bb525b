#include "validation/legacy_validator.h"

#include <algorithm>

#include "validation/legacy_deployment.h"
#include "validation/system_chaincodes.h"

namespace grapevine::validation {

using base::ByteView;
using base::Result;

namespace {

bool IsSystemChaincode(ByteView name) { return FindSystemName(name).is_reserved; }
// Only peers themselves call these.
bool IsInternalChaincode(ByteView name) { return name == "vscc" || name == "escc"; }
bool IsWritableByApplications(ByteView name) { return !IsSystemChaincode(name) || name == "qscc"; }

}  // namespace

LegacyValidator::LegacyValidator(const PreparedBlock& block, const state::StateReader& state,
                                 ChaincodeDefinitions& definitions, PolicyResolver& policies,
                                 EndorsementValidator& endorsements)
    : block_(block),
      rules_(RulesOf(*block.config)),
      has_private_data_(rules_ >= Rules::kV1_2 ||
                        block.config->application_capabilities().contains("V1_1_PVTDATA_EXPERIMENTAL")),
      state_(state),
      definitions_(definitions),
      policies_(policies),
      endorsements_(endorsements) {}

bool LegacyValidator::WritesTo(const state::NamespaceSet& set) const {
  const bool metadata_counts = rules_ >= Rules::kV1_3;
  if (!set.writes.empty() || (metadata_counts && !set.metadata_writes.empty())) return true;
  return has_private_data_ && std::ranges::any_of(set.collections, [&](const state::CollectionSet& collection) {
           return !collection.writes.empty() || (metadata_counts && !collection.metadata_writes.empty());
         });
}

Result<Code> LegacyValidator::Validate(std::size_t transaction) {
  const Transaction& validated = block_.block.transactions[transaction];
  const ByteView invoked = validated.chaincode->name;
  if (IsInternalChaincode(invoked)) return Code::kIllegalWriteSet;
  if (IsSystemChaincode(invoked)) return ValidateSystemChaincode(transaction, invoked);

  std::vector<ByteView> namespaces;
  if (rules_ >= Rules::kV1_2) namespaces.push_back(invoked);
  for (const state::NamespaceSet& set : validated.results->namespaces) {
    if (!WritesTo(set)) continue;
    if (!IsWritableByApplications(set.name)) return Code::kIllegalWriteSet;
    if (rules_ < Rules::kV1_2 || set.name != invoked) namespaces.push_back(set.name);
  }
  for (const ByteView name_space : namespaces) {
    const auto code = ValidateNamespace(transaction, name_space);
    if (!code || *code != Code::kValid) return code;
  }
  return Code::kValid;
}

Result<Code> LegacyValidator::ValidateNamespace(std::size_t transaction, ByteView name_space) {
  if (IsSystemChaincode(name_space)) return ValidateSystemChaincode(transaction, name_space);
  GRAPEVINE_ASSIGN(const auto& definition, definitions_.Find(name_space));
  if (definition == nullptr || definition->plugin.empty() || definition->policy.empty()) {
    return Code::kInvalidOtherReason;
  }
  const ChaincodeId& invoked = *block_.block.transactions[transaction].chaincode;
  if (name_space == invoked.name && definition->version != invoked.version) return Code::kExpiredChaincode;
  if (definition->plugin != kBuiltInPlugin) {
    return base::Fail(base::ErrorCode::kInvalid, "chaincode '{}' is validated by the plugin '{}', which is not here",
                      name_space, definition->plugin);
  }
  const msp::PolicyPtr policy = policies_.Signature(definition->policy);
  GRAPEVINE_ASSIGN(const auto& may_write, endorsements_.MayWrite(transaction, name_space, *definition, policy));
  return may_write ? Code::kValid : Code::kEndorsementPolicyFailure;
}

Result<Code> LegacyValidator::ValidateSystemChaincode(std::size_t transaction, ByteView chaincode) {
  ChaincodeDefinition no_collections;
  no_collections.is_legacy = true;
  GRAPEVINE_ASSIGN(const auto& may_write, endorsements_.MayWrite(transaction, chaincode, no_collections, AnyMember()));
  if (!may_write) return Code::kEndorsementPolicyFailure;
  if (chaincode != kLegacyNamespace) return Code::kValid;
  auto deployment = ValidateDeployment(block_.block.transactions[transaction], block_.signers[transaction],
                                       {rules_, has_private_data_}, state_, policies_);
  if (!deployment) return std::unexpected(deployment.error());
  if (!deployment->allowed) return Code::kEndorsementPolicyFailure;
  if (!deployment->upgraded.empty()) upgrades_[std::move(deployment->upgraded)].push_back(transaction);
  return Code::kValid;
}

msp::PolicyPtr LegacyValidator::AnyMember() {
  std::vector<std::string> msp_ids;
  for (const auto& [msp_id, unused] : block_.config->application_organizations()) msp_ids.push_back(msp_id);
  return policies_.Members(1, msp_ids);
}

void LegacyValidator::MarkUpgradeConflicts(std::vector<Code>& codes) const {
  for (const auto& [unused, transactions] : upgrades_) {
    for (std::size_t i = 0; i + 1 < transactions.size(); ++i) codes[transactions[i]] = Code::kChaincodeVersionConflict;
  }
  for (std::size_t i = 0; i < codes.size(); ++i) {
    const auto& invoked = block_.block.transactions[i].chaincode;
    if (codes[i] == Code::kValid && invoked && upgrades_.contains(invoked->name)) {
      codes[i] = Code::kChaincodeVersionConflict;
    }
  }
}

}  // namespace grapevine::validation
