#include "host/transaction_decoder.h"

#include <google/protobuf/text_format.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "client/policy_text.h"
#include "client/printable.h"
#include "common/configtx.pb.h"
#include "crypto/hash.h"
#include "host/transaction_report.h"
#include "ledger/block.h"
#include "msp/msp_config.pb.h"
#include "msp/revocation_list.h"
#include "peer/collection.pb.h"
#include "peer/lifecycle/lifecycle.pb.h"
#include "services/nested_fields.h"
#include "validation/policy_failure.h"
#include "wire/field_reader.h"

namespace grapevine::app {

using base::ByteView;
using nlohmann::json;

namespace {

namespace pb = google::protobuf;

constexpr std::size_t kMaxShownChanges = 1000;
constexpr std::size_t kMaxUndecodedBytes = 200;
constexpr std::size_t kShortHashBytes = 8;
// Any writer can put a definition into a block, and the text of a policy repeats a principal for each use.
constexpr std::size_t kMaxDecodedDefinitionBytes = 1UL << 20;
constexpr std::size_t kMaxDecodedPolicyBytes = 16UL << 10;
constexpr std::size_t kMaxDecodedPrincipalBytes = 256;
constexpr int kMaxDecodedCollections = 10'000;

std::string ShortHashOf(ByteView bytes) { return base::ToHex(crypto::Sha256(bytes).view().substr(0, kShortHashBytes)); }

std::string DecodedPolicy(const common::SignaturePolicyEnvelope& policy) {
  const auto is_long = [](const auto& one) { return one.principal().size() > kMaxDecodedPrincipalBytes; };
  const std::string text = std::ranges::any_of(policy.identities(), is_long) ? "'?'" : Printable(PolicyText(policy));
  return text.contains("'?'") ? UndecodedText(policy.SerializeAsString()) : text;
}

std::string DecodedPolicy(const common::ApplicationPolicy& policy) {
  if (policy.has_signature_policy()) return DecodedPolicy(policy.signature_policy());
  return Printable(policy.channel_config_policy_reference());
}

std::string DecodedPolicy(const common::Policy& policy) {
  common::SignaturePolicyEnvelope signature;
  common::ImplicitMetaPolicy implicit;
  if (policy.type() == common::Policy::SIGNATURE && signature.ParseFromString(policy.value()))
    return DecodedPolicy(signature);
  if (policy.type() != common::Policy::IMPLICIT_META || !implicit.ParseFromString(policy.value()))
    return UndecodedText(policy.value());
  return common::ImplicitMetaPolicy::Rule_Name(implicit.rule()) + " " + implicit.sub_policy();
}

// A configuration as pairs of a path and a text. The elements of a list share a path.
using ConfigFacts = std::set<std::pair<std::string, std::string>>;

// Returns an empty message for a value of the configuration or a field of bytes, or null if its type is unknown.
std::unique_ptr<pb::Message> NewConfigMessage(const std::string& name) {
  static const std::map<std::string, std::string> types = {{"MSP", "MSPConfig"},
                                                           {"config", "FabricMSPConfig"},
                                                           {"Endpoints", "OrdererAddresses"},
                                                           {"metadata", "ConfigMetadata"}};
  for (const char* package : {"common.", "protos.", "orderer.", "msp.", "etcdraft."}) {
    const auto* type = pb::DescriptorPool::generated_pool()->FindMessageTypeByName(
        package + (types.contains(name) ? types.at(name) : name));
    if (type != nullptr)
      return std::unique_ptr<pb::Message>(pb::MessageFactory::generated_factory()->GetPrototype(type)->New());
  }
  return nullptr;
}

void AddMessageFacts(const std::string& path, const pb::Message& message, ConfigFacts& facts);

// The fields of an Idemix MSP would also decode as those of FabricMSPConfig, with other meanings. Returns false for
// the definition of another kind of MSP.
bool AddIdemixFacts(const std::string& path, const std::string& bytes, ConfigFacts& facts) {
  static const std::map<std::uint32_t, std::string> names = {{1, "name"},          {2, "ipk"},   {3, "signer"},
                                                             {4, "revocation_pk"}, {5, "epoch"}, {6, "curve_id"}};
  ::msp::MSPConfig definition;
  if (!definition.ParseFromString(bytes) || definition.type() != 1) return false;
  facts.emplace(path + "/type", "1");
  wire::FieldReader reader(definition.config());
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    const bool is_text = field.IsBytes(1) || field.IsBytes(6);
    std::string text = is_text ? std::string(field.bytes) : UndecodedText(field.bytes);
    if (field.type == wire::WireType::kVarint) text = std::to_string(field.integer);
    facts.emplace(path + "/config/" + (names.contains(field.number) ? names.at(field.number) : "?"), text);
  }
  if (reader.malformed()) facts.emplace(path + "/config/?", UndecodedText(definition.config()));
  return true;
}

// Unknown fields mean another type, such as the metadata of BFT in place of Raft's.
void AddBytesFacts(const std::string& path, const std::string& bytes, ConfigFacts& facts) {
  if (path.ends_with("/MSP") && AddIdemixFacts(path, bytes, facts)) return;
  const auto message = NewConfigMessage(path.substr(path.rfind('/') + 1));
  if (message && message->ParseFromString(bytes) && message->GetReflection()->GetUnknownFields(*message).empty()) {
    AddMessageFacts(path, *message, facts);
  } else if (const auto certificate = msp::Certificate::FromPem(bytes)) {
    facts.emplace(
        path, fmt::format("{} (SHA-256 {}...)", (*certificate)->subject_text(), ShortHashOf((*certificate)->der())));
  } else if (const auto list = msp::RevocationList::Parse(bytes)) {
    facts.emplace(path, fmt::format("CRL (SHA-256 {}...)", ShortHashOf(bytes)));
    for (const std::string& serial : list->serials()) facts.emplace(path, "revoked serial number " + serial);
  } else {
    facts.emplace(path, UndecodedText(bytes));
  }
}

// A message in a list, such as an anchor peer, is one fact: "host: a, port: 7051".
std::string ConfigElementText(const pb::Message& element) {
  ConfigFacts parts;
  AddMessageFacts("", element, parts);
  std::string text;
  for (const auto& [path, part] : parts)
    text += fmt::format("{}{}: {}", text.empty() ? "" : ", ", path.substr(1), part);
  return text;
}

void AddMessageFacts(const std::string& path, const pb::Message& message, ConfigFacts& facts) {
  const pb::Reflection& reflection = *message.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  if (!reflection.GetUnknownFields(message).empty())
    facts.emplace(path + "/?", UndecodedText(message.SerializeAsString()));
  for (const pb::FieldDescriptor* field : fields) {
    const std::string inner = path + "/" + std::string(field->name());
    const bool is_list = field->is_repeated();
    for (int i = 0; i < (is_list ? reflection.FieldSize(message, field) : 1); ++i) {
      std::string text;
      if (field->message_type() != nullptr && !is_list) {
        AddMessageFacts(inner, reflection.GetMessage(message, field), facts);
      } else if (field->message_type() != nullptr) {
        text = ConfigElementText(reflection.GetRepeatedMessage(message, field, i));
      } else if (field->cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING) {
        text = is_list ? reflection.GetRepeatedString(message, field, i) : reflection.GetString(message, field);
      } else {
        pb::TextFormat::PrintFieldValueToString(message, field, is_list ? i : -1, &text);
      }
      if (field->type() == pb::FieldDescriptor::TYPE_BYTES) AddBytesFacts(inner, std::exchange(text, {}), facts);
      if (!text.empty()) facts.emplace(inner, text);
    }
  }
}

void AddGroupFacts(const std::string& path, const common::ConfigGroup& group, ConfigFacts& facts) {
  // Nearly every element is modified by "Admins", so only another policy is shown.
  const auto add_modifier = [&](const std::string& element, const std::string& policy) {
    if (!policy.empty() && policy != "Admins") facts.emplace(element + "mod_policy", policy);
  };
  add_modifier(path, group.mod_policy());
  for (const auto& entry : group.groups()) AddGroupFacts(path + entry.first + "/", entry.second, facts);
  for (const auto& entry : group.values()) {
    AddBytesFacts(path + entry.first, entry.second.value(), facts);
    add_modifier(path + entry.first + "/", entry.second.mod_policy());
  }
  for (const auto& entry : group.policies()) {
    if (entry.second.has_policy())
      facts.emplace(path + "Policies/" + entry.first, DecodedPolicy(entry.second.policy()));
    add_modifier(path + "Policies/" + entry.first + "/", entry.second.mod_policy());
  }
}

// Reads the configuration that holds after block `number`, which is that block or the one that it names.
base::Result<void> ReadConfigFacts(const follower::JudgedState& blocks, std::uint64_t number, ConfigFacts& facts,
                                   bool may_refer = true) {
  const auto block = blocks.Read(number);
  const auto view = block ? ledger::ParseBlock(*block) : std::unexpected(block.error());
  const auto last = view ? ledger::LastConfigNumber(*view) : std::unexpected(view.error());
  if (!last) return std::unexpected(last.error());
  if (*last != number && may_refer) return ReadConfigFacts(blocks, *last, facts, false);
  common::ConfigEnvelope envelope;
  if (!ledger::IsConfigBlock(*view) ||
      !envelope.ParseFromString(std::string(validation::ParseTransaction(view->transactions[0]).data)))
    return base::Fail(base::ErrorCode::kCorrupt, "block {} has no configuration", number);
  AddGroupFacts("", envelope.config().channel_group(), facts);
  return {};
}

json DecodeConfigUpdate(const follower::JudgedState& blocks, std::uint64_t block, ByteView data) {
  json update = {{"sequence", 0}, {"signers", json::array()}, {"changes", json::array()}};
  common::ConfigEnvelope envelope;
  common::ConfigUpdateEnvelope request;
  if (!envelope.ParseFromString(std::string(data)) ||
      !request.ParseFromString(services::Follow(envelope.last_update().payload(), {{2}}).value_or(""))) {
    update["note"] = "The configuration does not decode: " + UndecodedText(data);
    return update;
  }
  update["sequence"] = envelope.config().sequence();
  for (const common::ConfigSignature& signature : request.signatures()) {
    json& signer = update["signers"].emplace_back(
        DescribeIdentity(services::Follow(signature.signature_header(), {{1}}).value_or("")));
    for (json& text : signer) text = Printable(text.get<std::string>());
  }
  ConfigFacts before;
  ConfigFacts after;
  AddGroupFacts("", envelope.config().channel_group(), after);
  if (block == 0) {
    update["note"] = "This is the channel's first configuration.";
  } else if (const auto read = ReadConfigFacts(blocks, block - 1, before); !read) {
    update["note"] =
        "This is the whole configuration, since the one before cannot be read: " + Printable(read.error().message);
  }
  std::map<std::string, std::pair<json::array_t, json::array_t>> changes;
  for (const auto& fact : before) {
    if (after.erase(fact) == 0) changes[fact.first].first.emplace_back(Printable(fact.second));
  }
  for (const auto& [path, text] : after) changes[path].second.emplace_back(Printable(text));
  if (changes.size() > kMaxShownChanges) update["leftOut"] = changes.size() - kMaxShownChanges;
  for (const auto& [path, texts] : changes) {
    if (update["changes"].size() == kMaxShownChanges) break;
    update["changes"].push_back({{"path", Printable(path)}, {"removed", texts.first}, {"added", texts.second}});
  }
  return update;
}

// Returns an empty text unless the transaction approves or commits a definition.
std::string DefinitionArgument(const validation::Transaction& transaction) {
  if (!transaction.chaincode || transaction.chaincode->name != "_lifecycle") return {};
  std::vector<std::string> words = ArgumentsOf(transaction);
  words.resize(2);
  return words[0] == "ApproveChaincodeDefinitionForMyOrg" || words[0] == "CommitChaincodeDefinition" ? words[1] : "";
}

}  // namespace

std::string UndecodedText(ByteView bytes) {
  const std::string text = "0x" + base::ToHex(bytes.substr(0, kMaxUndecodedBytes));
  return bytes.size() <= kMaxUndecodedBytes ? text : fmt::format("{}... (SHA-256 {}...)", text, ShortHashOf(bytes));
}

std::string SignaturePolicyText(ByteView policy) {
  common::SignaturePolicyEnvelope parsed;
  const bool decodes = policy.size() <= kMaxDecodedPolicyBytes && parsed.ParseFromString(std::string(policy));
  return decodes ? DecodedPolicy(parsed) : UndecodedText(policy);
}

void AddKeyPolicy(ByteView metadata, json& description) {
  const std::string policy = validation::KeyPolicyIn(metadata);
  if (!policy.empty()) description["policy"] = SignaturePolicyText(policy);
}

json DecodeDefinition(const validation::Transaction& transaction) {
  const std::string argument = DefinitionArgument(transaction);
  ::lifecycle::ApproveChaincodeDefinitionForMyOrgArgs terms;  // A commit has the same fields, but no source.
  protos::CollectionConfigPackage package;
  if (argument.empty() || argument.size() > kMaxDecodedDefinitionBytes || !terms.ParseFromString(argument) ||
      !package.ParseFromString(terms.collections()) || package.config_size() > kMaxDecodedCollections)
    return {};
  common::ApplicationPolicy policy;
  const std::string& parameter = terms.validation_parameter();
  std::string text = policy.ParseFromString(parameter) ? DecodedPolicy(policy) : "";
  if (text.empty()) text = parameter.empty() ? "/Channel/Application/Endorsement" : UndecodedText(parameter);
  json definition = {{"name", Printable(terms.name())},
                     {"version", Printable(terms.version())},
                     {"sequence", terms.sequence()},
                     {"initRequired", terms.init_required()},
                     {"policy", text},
                     {"endorsementPlugin", Printable(terms.endorsement_plugin())},
                     {"validationPlugin", Printable(terms.validation_plugin())},
                     {"collections", json::array()}};
  if (terms.source().has_local_package())
    definition["packageId"] = Printable(terms.source().local_package().package_id());
  for (const protos::CollectionConfig& config : package.config()) {
    const protos::StaticCollectionConfig& one = config.static_collection_config();
    json entry = {{"name", Printable(one.name())},
                  {"policy", DecodedPolicy(one.member_orgs_policy().signature_policy())},
                  {"requiredPeerCount", one.required_peer_count()},
                  {"maxPeerCount", one.maximum_peer_count()},
                  {"blockToLive", one.block_to_live()},
                  {"memberOnlyRead", one.member_only_read()},
                  {"memberOnlyWrite", one.member_only_write()}};
    const char* const kind =
        one.endorsement_policy().has_signature_policy() ? "signaturePolicy" : "channelConfigPolicy";
    if (one.has_endorsement_policy()) entry["endorsementPolicy"][kind] = DecodedPolicy(one.endorsement_policy());
    definition["collections"].push_back(std::move(entry));
  }
  return definition;
}

std::string DefinitionTitle(const json& definition) {
  return fmt::format("{} {}, sequence {}", definition.value("name", ""), definition.value("version", ""),
                     definition["sequence"].dump());
}

void AddDecoded(const follower::JudgedState& blocks, std::uint64_t block, const validation::Transaction& transaction,
                json& description) {
  if (transaction.type == common::CONFIG) {
    description["update"] = DecodeConfigUpdate(blocks, block, transaction.data);
  } else if (json definition = DecodeDefinition(transaction); !definition.is_null()) {
    description["definition"] = std::move(definition);
  } else if (const std::string argument = DefinitionArgument(transaction); !argument.empty()) {
    description["undecoded"] = UndecodedText(argument);
  }
}

}  // namespace grapevine::app
