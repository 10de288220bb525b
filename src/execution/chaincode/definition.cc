#include "chaincode/definition.h"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "crypto/hash.h"
#include "wire/decode.h"

namespace grapevine::chaincode {

using base::Result;

namespace {

constexpr char kDefinitions[] = "namespaces";
constexpr char kSources[] = "chaincode-sources";
constexpr char kSequence[] = "Sequence";
constexpr char kEndorsementInfo[] = "EndorsementInfo";
constexpr char kValidationInfo[] = "ValidationInfo";
constexpr char kCollections[] = "Collections";
constexpr char kPackageId[] = "PackageID";

// A structure under a name: a key says which fields it has, and each field has a key.
struct Record {
  const char* space;
  const char* type;
  std::vector<std::pair<const char*, std::string>> fields;  // name, serialised lifecycle.StateData
};

std::string MetadataKey(const char* space, const std::string& name) {
  return fmt::format("{}/metadata/{}", space, name);
}
std::string FieldKey(const char* space, const std::string& name, base::ByteView field) {
  return fmt::format("{}/fields/{}/{}", space, name, field);
}
std::string ApprovedName(const std::string& name, std::int64_t sequence) {
  return fmt::format("{}#{}", name, sequence);
}

std::string DataOf(const google::protobuf::MessageLite& message) {
  ::lifecycle::StateData data;
  data.set_bytes(message.SerializeAsString());
  return data.SerializeAsString();
}

Record RecordOf(const Parameters& parameters) {
  return {.space = kDefinitions,
          .type = "ChaincodeParameters",
          .fields = {{kEndorsementInfo, DataOf(parameters.endorsement)},
                     {kValidationInfo, DataOf(parameters.validation)},
                     {kCollections, DataOf(parameters.collections)}}};
}

Record RecordOf(const Definition& definition) {
  Record record = RecordOf(definition.parameters);
  record.type = "ChaincodeDefinition";
  ::lifecycle::StateData sequence;
  sequence.set_int64(definition.sequence);
  record.fields.insert(record.fields.begin(), {kSequence, sequence.SerializeAsString()});
  return record;
}

std::string PackageValue(const std::string& package_id) {
  ::lifecycle::StateData data;
  data.set_string(package_id);
  return data.SerializeAsString();
}

Record PackageRecord(const std::string& package_id) {
  return {.space = kSources, .type = "ChaincodeLocalPackage", .fields = {{kPackageId, PackageValue(package_id)}}};
}

std::string MetadataOf(const Record& record) {
  ::lifecycle::StateMetadata metadata;
  metadata.set_datatype(record.type);
  for (const auto& [field, unused] : record.fields) metadata.add_fields(field);
  return metadata.SerializeAsString();
}

Result<std::optional<::lifecycle::StateMetadata>> ReadMetadata(const ReadKey& get, const char* space,
                                                               const std::string& name) {
  GRAPEVINE_ASSIGN(const auto& value, get(MetadataKey(space, name)));
  if (!value) return std::nullopt;
  auto metadata = wire::Decode<::lifecycle::StateMetadata>(*value);
  if (!metadata) return base::Wrap(metadata.error(), "could not unmarshal metadata for namespace {}/{}", space, name);
  return std::move(*metadata);
}

Result<::lifecycle::StateData> ReadField(const ReadKey& get, const char* space, const std::string& name,
                                         const char* field) {
  const std::string key = FieldKey(space, name, field);
  GRAPEVINE_ASSIGN(const auto& value, get(key));
  if (!value) return ::lifecycle::StateData();
  auto data = wire::Decode<::lifecycle::StateData>(*value);
  if (!data) return base::Wrap(data.error(), "could not unmarshal state for key {}", key);
  return data;
}

template <typename Message>
Result<void> ReadMessage(const ReadKey& get, const std::string& name, const char* field, Message& message) {
  GRAPEVINE_ASSIGN(const auto& data, ReadField(get, kDefinitions, name, field));
  auto decoded = wire::DecodeInto(data.bytes(), message);
  if (!decoded)
    return base::Wrap(decoded.error(), "could not unmarshal state for key {}", FieldKey(kDefinitions, name, field));
  return {};
}

Result<Parameters> ReadParameters(const ReadKey& get, const std::string& name) {
  Parameters parameters;
  auto done = ReadMessage(get, name, kEndorsementInfo, parameters.endorsement);
  if (done) done = ReadMessage(get, name, kValidationInfo, parameters.validation);
  if (done) done = ReadMessage(get, name, kCollections, parameters.collections);
  if (!done) return std::unexpected(done.error());
  return parameters;
}

Result<void> WriteRecord(const ReadKey& get, const WriteKey& put, const std::string& name, const Record& record) {
  GRAPEVINE_ASSIGN(const auto& metadata, ReadMetadata(get, record.space, name));
  std::map<std::string, std::string> existing;
  if (metadata) {
    for (const std::string& field : metadata->fields()) {
      GRAPEVINE_ASSIGN(const auto& value, get(FieldKey(record.space, name, field)));
      existing[field] = value.value_or("");
    }
  }
  for (const auto& [field, data] : record.fields) {
    const auto old = existing.find(field);
    if (old != existing.end() && old->second == data) continue;
    GRAPEVINE_TRY(put(FieldKey(record.space, name, field), data));
  }
  const std::string new_metadata = MetadataOf(record);
  if (metadata && metadata->SerializeAsString() == new_metadata) return {};
  return put(MetadataKey(record.space, name), new_metadata);
}

const char* Text(bool value) { return value ? "true" : "false"; }

}  // namespace

// ---- Definitions

Result<std::int64_t> ReadSequence(const ReadKey& get, const std::string& name) {
  GRAPEVINE_ASSIGN(const auto& data, ReadField(get, kDefinitions, name, kSequence));
  return data.int64();
}

Result<std::optional<Definition>> ReadDefinition(const ReadKey& get, const std::string& name) {
  GRAPEVINE_ASSIGN(const auto& metadata, ReadMetadata(get, kDefinitions, name));
  if (!metadata) return std::nullopt;
  GRAPEVINE_ASSIGN(const auto& sequence, ReadSequence(get, name));
  GRAPEVINE_ASSIGN(auto&& parameters, ReadParameters(get, name));
  return Definition{.sequence = sequence, .parameters = std::move(parameters)};
}

Result<validation::CollectionTablePtr> ReadCollections(const ReadKey& get, const std::string& name) {
  GRAPEVINE_ASSIGN(const auto& metadata, ReadMetadata(get, kDefinitions, name));
  if (!metadata) return validation::ShareCollections({});
  for (const char* field : {kSequence, kEndorsementInfo, kValidationInfo}) {
    GRAPEVINE_TRY(get(FieldKey(kDefinitions, name, field)));
  }
  GRAPEVINE_ASSIGN(const auto& package, ReadField(get, kDefinitions, name, kCollections));
  if (auto table = validation::ShareCollections(package.bytes())) return table;
  return base::Fail(base::ErrorCode::kInvalid, "could not unmarshal state for key {}",
                    FieldKey(kDefinitions, name, kCollections));
}

Result<void> WriteDefinition(const ReadKey& get, const WriteKey& put, const std::string& name,
                             const Definition& definition) {
  return WriteRecord(get, put, name, RecordOf(definition));
}

// ---- Approvals

Result<bool> IsApproved(const ReadKey& get, const std::string& name, std::int64_t sequence) {
  GRAPEVINE_ASSIGN(const auto& metadata, ReadMetadata(get, kDefinitions, ApprovedName(name, sequence)));
  return metadata.has_value();
}

Result<std::optional<Approval>> ReadApproval(const ReadKey& get, const std::string& name, std::int64_t sequence,
                                             const std::function<bool(const Parameters&)>& wants_package) {
  const std::string approved = ApprovedName(name, sequence);
  GRAPEVINE_ASSIGN(const auto& metadata, ReadMetadata(get, kDefinitions, approved));
  if (!metadata) return std::nullopt;
  GRAPEVINE_ASSIGN(auto&& parameters, ReadParameters(get, approved));
  Approval approval{.parameters = std::move(parameters), .package_id = {}};
  if (!wants_package(approval.parameters)) return approval;
  GRAPEVINE_ASSIGN(const auto& source, ReadMetadata(get, kSources, approved));
  if (!source) return approval;
  GRAPEVINE_ASSIGN(const auto& package, ReadField(get, kSources, approved, kPackageId));
  approval.package_id = package.string();
  return approval;
}

Result<void> WriteApproval(const ReadKey& get, const WriteKey& put, const std::string& name, std::int64_t sequence,
                           const Parameters& parameters, const std::string& package_id) {
  const std::string approved = ApprovedName(name, sequence);
  GRAPEVINE_TRY(WriteRecord(get, put, approved, RecordOf(parameters)));
  return WriteRecord(get, put, approved, PackageRecord(package_id));
}

Result<std::vector<std::string>> FindMismatches(const ReadKey& get, const std::string& name, std::int64_t sequence,
                                                const Parameters& parameters) {
  const std::string approved = ApprovedName(name, sequence);
  const Record record = RecordOf(parameters);
  GRAPEVINE_ASSIGN(const auto& metadata, get(MetadataKey(record.space, approved)));
  std::vector<std::string> mismatches;
  for (const auto& [field, data] : record.fields) {
    GRAPEVINE_ASSIGN(const auto& hash, get(FieldKey(record.space, approved, field)));
    if (hash != crypto::Sha256(data).ToString()) mismatches.emplace_back(field);
  }
  if (metadata != crypto::Sha256(MetadataOf(record)).ToString()) return std::vector<std::string>{record.type};
  return mismatches;
}

Result<std::optional<std::string>> ReadPackageHash(const ReadKey& get, const std::string& name, std::int64_t sequence) {
  return get(FieldKey(kSources, ApprovedName(name, sequence), kPackageId));
}

std::string HashOfPackageValue(const std::string& package_id) {
  return crypto::Sha256(PackageValue(package_id)).ToString();
}

std::string Compare(const Parameters& expected, const Parameters& passed) {
  const auto differ = [](const char* what, const std::string& a, const std::string& b) {
    return fmt::format("expected {0} '{1}' does not match passed {0} '{2}'", what, a, b);
  };
  const auto& [old, old_validation, old_collections] = expected;
  const auto& [now, now_validation, now_collections] = passed;
  if (old.version() != now.version()) return differ("Version", old.version(), now.version());
  if (old.endorsement_plugin() != now.endorsement_plugin()) {
    return differ("EndorsementPlugin", old.endorsement_plugin(), now.endorsement_plugin());
  }
  if (old.init_required() != now.init_required()) {
    return differ("InitRequired", Text(old.init_required()), Text(now.init_required()));
  }
  if (old_validation.validation_plugin() != now_validation.validation_plugin()) {
    return differ("ValidationPlugin", old_validation.validation_plugin(), now_validation.validation_plugin());
  }
  if (old_validation.validation_parameter() != now_validation.validation_parameter()) {
    return differ("ValidationParameter", base::ToHex(old_validation.validation_parameter()),
                  base::ToHex(now_validation.validation_parameter()));
  }
  if (old_collections.SerializeAsString() != now_collections.SerializeAsString()) return "Collections do not match";
  return {};
}

}  // namespace grapevine::chaincode
