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
  if (auto decoded = wire::DecodeInto(arguments.collections(), collections); !decoded) {
    return std::unexpected(decoded.error());
  }
  return definition;
}

Result<Mismatches> FindMismatches(const DefinitionReaders& readers, const std::string& name,
                                  const Definition& definition) {
  Mismatches mismatches;
  for (const std::string& organization : readers.organizations) {
    auto found = chaincode::FindMismatches(readers.approved_hashes(organization), name, definition.sequence,
                                           definition.parameters);
    if (!found) return std::unexpected(found.error());
    mismatches[organization] = std::move(*found);
  }
  return mismatches;
}

Result<Mismatches> CheckNextDefinition(const DefinitionReaders& readers, const std::string& name,
                                       const Definition& definition) {
  const auto current = chaincode::ReadSequence(readers.definitions, name);
  if (!current) return std::unexpected(current.error());
  if (definition.sequence != *current + 1) {
    return Fail(ErrorCode::kInvalid, "requested sequence is {}, but new definition {} {}", definition.sequence,
                texts::kWrongSequence, *current + 1);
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
  const auto definition = chaincode::ReadDefinition(readers.definitions, name);
  if (!definition) return std::unexpected(definition.error());
  if (!*definition) return Fail(ErrorCode::kNotFound, "namespace {} is not defined", name);
  const auto mismatches = FindMismatches(readers, name, **definition);
  if (!mismatches) return std::unexpected(mismatches.error());
  ::lifecycle::QueryChaincodeDefinitionResult result;
  DescribeTerms(**definition, result);
  for (const auto& [organization, parts] : *mismatches) (*result.mutable_approvals())[organization] = parts.empty();
  return result.SerializeAsString();
}

Result<std::string> DescribeDefinitions(const DefinitionReaders& readers, const std::vector<std::string>& names) {
  ::lifecycle::QueryChaincodeDefinitionsResult result;
  for (const std::string& name : names) {
    const auto definition = chaincode::ReadDefinition(readers.definitions, name);
    if (!definition) return std::unexpected(definition.error());
    if (!*definition) continue;
    auto& described = *result.add_chaincode_definitions();
    described.set_name(name);
    DescribeTerms(**definition, described);
  }
  return result.SerializeAsString();
}

Result<std::string> DescribeApproved(const DefinitionReaders& readers, const std::string& name, std::int64_t sequence) {
  if (sequence == 0) {
    const auto current = chaincode::ReadSequence(readers.definitions, name);
    if (!current) return std::unexpected(current.error());
    const auto has_next = chaincode::IsApproved(readers.approvals, name, *current + 1);
    if (!has_next) return std::unexpected(has_next.error());
    sequence = *has_next ? *current + 1 : *current;
  }
  const auto approval = ReadWhole(readers, name, sequence);
  if (!approval) return std::unexpected(approval.error());
  if (!*approval) {
    return Fail(ErrorCode::kInvalid, "{} (name: '{}', sequence: '{}') on channel '{}'", texts::kNoApproval, name,
                sequence, readers.channel);
  }
  ::lifecycle::QueryApprovedChaincodeDefinitionResult result;
  DescribeApproval(sequence, **approval, result);
  return result.SerializeAsString();
}

Result<std::string> DescribeAllApproved(const DefinitionReaders& readers,
                                        const std::vector<std::pair<std::string, std::int64_t>>& names) {
  ::lifecycle::QueryApprovedChaincodeDefinitionsResult result;
  for (const auto& [name, sequence] : names) {
    const auto approval = ReadWhole(readers, name, sequence);
    if (!approval) return std::unexpected(approval.error());
    if (!*approval) continue;
    auto& described = *result.add_approved_chaincode_definitions();
    described.set_name(name);
    DescribeApproval(sequence, **approval, described);
  }
  return result.SerializeAsString();
}

}  // namespace grapevine::endorsement
