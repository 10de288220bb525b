#include "endorsement/definition_queries.h"

#include <optional>
#include <utility>

#include "base/error_texts.h"
#include "validation/chaincode_definitions.h"
#include "wire/decode.h"
#include "wire/field_writer.h"

namespace grapevine::endorsement {

using base::ErrorCode;
using base::Fail;
using base::Result;
using chaincode::Approval;
using chaincode::Definition;

namespace {

template <typename Message>
void DescribeTerms(const Definition& definition, Message& message) {
  const auto& [endorsement, validation, collections] = definition.parameters;
  message.set_sequence(definition.sequence);
  message.set_version(endorsement.version());
  message.set_endorsement_plugin(endorsement.endorsement_plugin());
  message.set_validation_plugin(validation.validation_plugin());
  message.set_validation_parameter(validation.validation_parameter());
  message.set_collections(collections.SerializeAsString());
  message.set_init_required(endorsement.init_required());
}

template <typename Message>
void DescribeApproval(std::int64_t sequence, const Approval& approval, Message& message) {
  DescribeTerms({.sequence = sequence, .parameters = approval.parameters}, message);
  if (approval.package_id.value_or("").empty()) {
    message.mutable_source()->mutable_unavailable();
  } else {
    message.mutable_source()->mutable_local_package()->set_package_id(*approval.package_id);
  }
}

Result<std::optional<Approval>> ReadWhole(const DefinitionReaders& readers, const std::string& name,
                                          std::int64_t sequence) {
  return chaincode::ReadApproval(readers.approvals, name, sequence, [](const chaincode::Parameters&) { return true; });
}

}  // namespace

Result<Definition> ProposedDefinition(const ::lifecycle::CheckCommitReadinessArgs& arguments) {
  Definition definition;
  auto& [endorsement, validation, collections] = definition.parameters;
  definition.sequence = arguments.sequence();
  endorsement.set_version(arguments.version());
  endorsement.set_init_required(arguments.init_required());
  endorsement.set_endorsement_plugin(arguments.endorsement_plugin().empty() ? "escc" : arguments.endorsement_plugin());
  validation.set_validation_plugin(arguments.validation_plugin().empty() ? std::string(validation::kBuiltInPlugin)
                                                                         : arguments.validation_plugin());
  validation.set_validation_parameter(
      arguments.validation_parameter().empty()
          ? wire::FieldWriter().Element(2, kDefaultEndorsementPolicy).Take()  // common.ApplicationPolicy
          : arguments.validation_parameter());
  GRAPEVINE_TRY(wire::DecodeInto(arguments.collections(), collections));
  return definition;
}

Result<Mismatches> FindMismatches(const DefinitionReaders& readers, const std::string& name,
                                  const Definition& definition) {
  Mismatches mismatches;
  for (const std::string& organization : readers.organizations) {
    GRAPEVINE_ASSIGN(mismatches[organization], chaincode::FindMismatches(readers.approved_hashes(organization), name,
                                                                         definition.sequence, definition.parameters));
  }
  return mismatches;
}

Result<Mismatches> CheckNextDefinition(const DefinitionReaders& readers, const std::string& name,
                                       const Definition& definition) {
  GRAPEVINE_ASSIGN(const auto& current, chaincode::ReadSequence(readers.definitions, name));
  if (definition.sequence != current + 1) {
    return Fail(ErrorCode::kInvalid, "requested sequence is {}, but new definition {} {}", definition.sequence,
                texts::kWrongSequence, current + 1);
  }
  return FindMismatches(readers, name, definition);
}

std::string DescribeReadiness(const Mismatches& mismatches) {
  ::lifecycle::CheckCommitReadinessResult result;
  for (const auto& [organization, parts] : mismatches) {
    (*result.mutable_approvals())[organization] = parts.empty();
    if (parts.empty()) continue;
    auto& items = *(*result.mutable_mismatches())[organization].mutable_items();
    items.Add(parts.begin(), parts.end());
  }
  return result.SerializeAsString();
}

Result<std::string> DescribeDefinition(const DefinitionReaders& readers, const std::string& name) {
  GRAPEVINE_ASSIGN(const auto& definition, chaincode::ReadDefinition(readers.definitions, name));
  if (!definition) return Fail(ErrorCode::kNotFound, "namespace {} is not defined", name);
  GRAPEVINE_ASSIGN(const auto& mismatches, FindMismatches(readers, name, *definition));
  ::lifecycle::QueryChaincodeDefinitionResult result;
  DescribeTerms(*definition, result);
  for (const auto& [organization, parts] : mismatches) (*result.mutable_approvals())[organization] = parts.empty();
  return result.SerializeAsString();
}

Result<std::string> DescribeDefinitions(const DefinitionReaders& readers, const std::vector<std::string>& names) {
  ::lifecycle::QueryChaincodeDefinitionsResult result;
  for (const std::string& name : names) {
    GRAPEVINE_ASSIGN(const auto& definition, chaincode::ReadDefinition(readers.definitions, name));
    if (!definition) continue;
    auto& described = *result.add_chaincode_definitions();
    described.set_name(name);
    DescribeTerms(*definition, described);
  }
  return result.SerializeAsString();
}

Result<std::string> DescribeApproved(const DefinitionReaders& readers, const std::string& name, std::int64_t sequence) {
  if (sequence == 0) {
    GRAPEVINE_ASSIGN(const auto& current, chaincode::ReadSequence(readers.definitions, name));
    GRAPEVINE_ASSIGN(const auto& has_next, chaincode::IsApproved(readers.approvals, name, current + 1));
    sequence = has_next ? current + 1 : current;
  }
  GRAPEVINE_ASSIGN(const auto& approval, ReadWhole(readers, name, sequence));
  if (!approval) {
    return Fail(ErrorCode::kInvalid, "{} (name: '{}', sequence: '{}') on channel '{}'", texts::kNoApproval, name,
                sequence, readers.channel);
  }
  ::lifecycle::QueryApprovedChaincodeDefinitionResult result;
  DescribeApproval(sequence, *approval, result);
  return result.SerializeAsString();
}

Result<std::string> DescribeAllApproved(const DefinitionReaders& readers,
                                        const std::vector<std::pair<std::string, std::int64_t>>& names) {
  ::lifecycle::QueryApprovedChaincodeDefinitionsResult result;
  for (const auto& [name, sequence] : names) {
    GRAPEVINE_ASSIGN(const auto& approval, ReadWhole(readers, name, sequence));
    if (!approval) continue;
    auto& described = *result.add_approved_chaincode_definitions();
    described.set_name(name);
    DescribeApproval(sequence, *approval, described);
  }
  return result.SerializeAsString();
}

}  // namespace grapevine::endorsement
