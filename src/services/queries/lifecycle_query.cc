#include "services/queries/lifecycle_query.h"

#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "chaincode/definition.h"
#include "crypto/hash.h"
#include "endorsement/definition_queries.h"
#include "peer/lifecycle/lifecycle.pb.h"
#include "validation/chaincode_definitions.h"
#include "wire/decode.h"
#include "wire/field_writer.h"

namespace grapevine::services {

namespace {

using base::Result;
using endorsement::DefinitionReaders;
using validation::kLifecycleNamespace;

const std::string kDefinitionStart(chaincode::kDefinitionPrefix);
const std::string kDefinitionEnd = kDefinitionStart + '\x7f';

Result<std::optional<std::string>> ReadValue(const state::StateReader& state, base::ByteView name_space,
                                             base::ByteView key) {
  auto value = state.Get(name_space, key);
  if (!value) return std::unexpected(value.error());
  return *value ? std::optional(std::move((*value)->value)) : std::nullopt;
}

std::string CollectionOf(const std::string& organization) {
  return std::string(validation::kImplicitCollectionPrefix) + organization;
}

// They borrow from the question.
DefinitionReaders ReadersOf(const StateQuestion& question) {
  const StateView& state = question.state;
  return {.definitions = [&state](const std::string& key) { return ReadValue(state, kLifecycleNamespace, key); },
          .approved_hashes =
              [&state](const std::string& organization) {
                return [&state, name_space = state::HashedNamespace(kLifecycleNamespace, CollectionOf(organization))](
                           const std::string& key) { return ReadValue(state, name_space, crypto::Sha256(key).view()); };
              },
          .approvals = [&state, collection = CollectionOf(question.own_organization)](
                           const std::string& key) { return state.ReadPrivate(kLifecycleNamespace, collection, key); },
          .organizations = question.organizations,
          .channel = question.channel};
}

// All that are defined, ascending.
Result<std::vector<std::string>> ListChaincodes(const state::StateReader& state) {
  std::vector<std::string> names;
  const auto scanned = state.Scan(kLifecycleNamespace, kDefinitionStart, kDefinitionEnd,
                                  [&](base::ByteView key, const state::StoredValue&) {
                                    names.emplace_back(key.substr(kDefinitionStart.size()));
                                    return true;
                                  });
  if (!scanned) return std::unexpected(scanned.error());
  return names;
}

}  // namespace

Result<std::string> QueryChaincodeDefinition(const StateQuestion& question) {
  const auto arguments = wire::Decode<::lifecycle::QueryChaincodeDefinitionArgs>(question.arguments[0]);
  if (!arguments) return std::unexpected(arguments.error());
  return endorsement::DescribeDefinition(ReadersOf(question), arguments->name());
}

Result<std::string> QueryChaincodeDefinitions(const StateQuestion& question) {
  const auto names = ListChaincodes(question.state);
  if (!names) return std::unexpected(names.error());
  return endorsement::DescribeDefinitions(ReadersOf(question), *names);
}

Result<std::string> CheckCommitReadiness(const StateQuestion& question) {
  const auto arguments = wire::Decode<::lifecycle::CheckCommitReadinessArgs>(question.arguments[0]);
  if (!arguments) return std::unexpected(arguments.error());
  const auto definition = endorsement::ProposedDefinition(*arguments);
  if (!definition) return std::unexpected(definition.error());
  const auto mismatches = endorsement::CheckNextDefinition(ReadersOf(question), arguments->name(), *definition);
  if (!mismatches) return std::unexpected(mismatches.error());
  return endorsement::DescribeReadiness(*mismatches);
}

Result<std::string> QueryApprovedChaincodeDefinition(const StateQuestion& question) {
  const auto arguments = wire::Decode<::lifecycle::QueryApprovedChaincodeDefinitionArgs>(question.arguments[0]);
  if (!arguments) return std::unexpected(arguments.error());
  return endorsement::DescribeApproved(ReadersOf(question), arguments->name(), arguments->sequence());
}

Result<std::string> QueryApprovedChaincodeDefinitions(const StateQuestion& question) {
  const auto keys = question.state.ListPrivate(kLifecycleNamespace, CollectionOf(question.own_organization),
                                               kDefinitionStart, kDefinitionEnd);
  if (!keys) return std::unexpected(keys.error());
  std::vector<std::pair<std::string, std::int64_t>> approved;  // name and sequence, as "basic#1"
  for (const std::string& key : *keys) {
    const std::string entry = key.substr(kDefinitionStart.size());
    const std::size_t mark = entry.rfind('#');
    if (mark == std::string::npos) continue;
    std::int64_t sequence = 0;
    std::from_chars(entry.data() + mark + 1, entry.data() + entry.size(), sequence);
    if (sequence > 0) approved.emplace_back(entry.substr(0, mark), sequence);
  }
  return endorsement::DescribeAllApproved(ReadersOf(question), approved);
}

Result<std::string> GetChaincodes(const StateQuestion& question) {
  const auto names = ListChaincodes(question.state);
  if (!names) return std::unexpected(names.error());
  const DefinitionReaders readers = ReadersOf(question);
  wire::FieldWriter response;
  for (const std::string& name : *names) {
    const auto definition = chaincode::ReadDefinition(readers.definitions, name);
    if (!definition) return std::unexpected(definition.error());
    if (!*definition) continue;
    const auto& [endorsement, validation, collections] = (*definition)->parameters;
    response.Element(1, wire::FieldWriter()
                            .Bytes(1, name)
                            .Bytes(2, endorsement.version())
                            .Bytes(5, endorsement.endorsement_plugin())
                            .Bytes(6, validation.validation_plugin())
                            .Take());
  }
  return response.Take();
}

}  // namespace grapevine::services
