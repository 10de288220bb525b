#include "validation/chaincode_definitions.h"

#include <utility>

#include "msp/policy.h"
#include "validation/read_fields.h"
#include "wire/field_writer.h"

namespace grapevine::validation {
namespace {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;
using wire::Field;

constexpr ByteView kDefinitionType = "ChaincodeDefinition";
// Arms of lifecycle.StateData.
constexpr std::uint32_t kInteger = 1;
constexpr std::uint32_t kBytes = 2;
constexpr std::uint32_t kText = 3;

std::unexpected<base::Error> Undecodable(ByteView chaincode, ByteView what) {
  return Fail(ErrorCode::kInvalid,
              "{} of chaincode '{}' in the world state does not decode: the protocol does not define what follows",
              what, chaincode);
}

}  // namespace

std::optional<LegacyChaincode> ParseLegacyChaincode(ByteView entry) {
  LegacyChaincode chaincode;
  const bool read = ReadFields(entry, [&](const Field& field) {
    ByteView unused;
    if (field.IsBytes(1)) return ReadText(field, chaincode.name);
    if (field.IsBytes(2)) return ReadText(field, chaincode.version);
    if (field.IsBytes(3)) return ReadText(field, unused);
    if (field.IsBytes(4)) return ReadText(field, chaincode.plugin);
    if (field.IsBytes(5)) chaincode.policy = field.bytes;
    if (field.IsBytes(8)) chaincode.instantiation_policy = field.bytes;
    return true;
  });
  if (!read) return std::nullopt;
  return chaincode;
}

bool ChangesDefinitions(const state::UpdateBatch& changes) {
  return changes.contains(kLifecycleNamespace) || changes.contains(kLegacyNamespace);
}

Result<const ChaincodeDefinition*> ChaincodeDefinitions::Find(ByteView chaincode) {
  auto known = known_.find(chaincode);
  if (known == known_.end()) {
    GRAPEVINE_ASSIGN(auto&& read, Read(chaincode));
    if (known_.size() >= kMaxKnown) known_.clear();
    known = known_.emplace(chaincode, std::move(read)).first;
  }
  return known->second ? &*known->second : nullptr;
}

Result<std::uint64_t> ChaincodeDefinitions::BlockToLive(ByteView chaincode, ByteView collection) {
  GRAPEVINE_ASSIGN(const auto& definition, Find(chaincode));
  if (definition == nullptr) return 0;
  const auto found = definition->collections->find(collection);
  return found == definition->collections->end() ? 0 : found->second.block_to_live;
}

void ChaincodeDefinitions::Forget(const state::UpdateBatch& changes) {
  if (ChangesDefinitions(changes)) known_.clear();
}

Result<std::optional<ChaincodeDefinition>> ChaincodeDefinitions::Read(ByteView chaincode) const {
  if (legacy_only_) return ReadLegacy(chaincode);
  if (chaincode == kLifecycleNamespace) return ChaincodeDefinition{};
  auto definition = ReadLifecycle(chaincode);
  if (!definition || (*definition && !((*definition)->plugin.empty() && (*definition)->policy.empty()))) {
    return definition;
  }
  auto legacy = ReadLegacy(chaincode);
  return !legacy || *legacy ? legacy : definition;
}

Result<std::string> ChaincodeDefinitions::Value(ByteView name_space, const std::string& key) const {
  GRAPEVINE_ASSIGN(auto&& value, state_.Get(name_space, key));
  return value ? std::move(value->value) : std::string();
}

// Reads a field of a definition; empty if it does not exist. An integer is returned in decimal.
Result<std::string> ChaincodeDefinitions::ReadField(ByteView chaincode, const char* name, std::uint32_t type) const {
  GRAPEVINE_ASSIGN(const auto& value,
                   Value(kLifecycleNamespace, "namespaces/fields/" + std::string(chaincode) + "/" + name));
  std::uint32_t arm = 0;
  std::string content;
  const bool read = ReadFields(value, [&](const wire::Field& field) {
    if (field.IsVarint(kInteger) || field.IsBytes(kBytes) || field.IsBytes(kText)) {
      arm = field.number;
      content = arm == kInteger ? std::to_string(static_cast<std::int64_t>(field.integer)) : std::string(field.bytes);
    }
    return !field.IsBytes(kText) || wire::IsUtf8(field.bytes);
  });
  if (!read || (arm != 0 && arm != type)) return Undecodable(chaincode, name);
  return content;
}

Result<std::optional<ChaincodeDefinition>> ChaincodeDefinitions::ReadLifecycle(ByteView chaincode) const {
  GRAPEVINE_ASSIGN(const auto& metadata, Value(kLifecycleNamespace, "namespaces/metadata/" + std::string(chaincode)));
  if (metadata.empty()) return std::nullopt;
  ByteView type;
  const bool read = ReadFields(metadata, [&](const wire::Field& field) {
    ByteView unused;
    if (field.IsBytes(1)) return ReadText(field, type);
    return !field.IsBytes(2) || ReadText(field, unused);
  });
  if (!read || type != kDefinitionType) return Undecodable(chaincode, "the definition");

  std::string fields[4];
  constexpr std::pair<const char*, std::uint32_t> kFields[] = {
      {"Sequence", kInteger}, {"EndorsementInfo", kBytes}, {"ValidationInfo", kBytes}, {"Collections", kBytes}};
  for (std::size_t i = 0; i < std::size(kFields); ++i) {
    GRAPEVINE_ASSIGN(fields[i], ReadField(chaincode, kFields[i].first, kFields[i].second));
  }
  ByteView unused;
  const bool endorsement = ReadFields(fields[1], [&](const wire::Field& field) {
    return !(field.IsBytes(1) || field.IsBytes(3)) || ReadText(field, unused);
  });
  if (!endorsement) return Undecodable(chaincode, kFields[1].first);
  ChaincodeDefinition definition;
  definition.version = std::move(fields[0]);
  const bool validation = ReadFields(fields[2], [&](const wire::Field& field) {
    if (field.IsBytes(1)) definition.plugin = field.bytes;
    if (field.IsBytes(2)) definition.policy = field.bytes;
    return !field.IsBytes(1) || wire::IsUtf8(field.bytes);
  });
  if (!validation) return Undecodable(chaincode, kFields[2].first);
  auto collections = ShareCollections(fields[3]);
  if (!collections) return Undecodable(chaincode, kFields[3].first);
  definition.collections = std::move(collections);
  return definition;
}

Result<std::optional<ChaincodeDefinition>> ChaincodeDefinitions::ReadLegacy(ByteView chaincode) const {
  if (database_ == state::StateDatabase::kCouchDb && (chaincode.empty() || chaincode.starts_with('_'))) {
    return Fail(ErrorCode::kInvalid,
                "CouchDB has no keys like the chaincode's name '{}': the protocol does not define what follows",
                chaincode);
  }
  GRAPEVINE_ASSIGN(const auto& value, Value(kLegacyNamespace, std::string(chaincode)));
  if (value.empty()) return std::nullopt;
  const auto entry = ParseLegacyChaincode(value);
  if (!entry) {
    if (legacy_only_) return std::nullopt;
    return Undecodable(chaincode, "the entry in lscc");
  }
  GRAPEVINE_ASSIGN(const auto& package, Value(kLegacyNamespace, std::string(chaincode) + "~collection"));
  auto collections = ShareCollections(package);
  if (!collections) return Undecodable(chaincode, "the collections");
  ChaincodeDefinition definition{.is_legacy = true,
                                 .plugin = std::string(entry->plugin),
                                 .policy = std::string(entry->policy),
                                 .version = std::string(entry->version),
                                 .collections = std::move(collections)};
  if (!legacy_only_ && entry->plugin == kBuiltInPlugin && !entry->policy.empty() &&
      msp::IsSignaturePolicy(entry->policy)) {
    definition.policy = wire::FieldWriter().Element(1, entry->policy).Take();
  }
  return definition;
}

}  // namespace grapevine::validation
