#include "client/decoding/config_changes.h"

#include <google/protobuf/text_format.h>

#include <array>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "client/decoding/transaction_decoder.h"
#include "client/printable.h"
#include "crypto/hash.h"
#include "msp/msp_config.pb.h"
#include "msp/pem.h"
#include "msp/revocation_list.h"
#include "msp/serialized_identity.h"
#include "wire/field_reader.h"

namespace grapevine::tools {

using nlohmann::json;

namespace {

namespace pb = google::protobuf;

std::string CertificateTitle(const msp::Certificate& certificate) {
  return fmt::format("{} (SHA-256 {}...)", certificate.subject_text(), ShortHashOf(certificate.der()));
}

// Returns an empty text unless the policy asks for some of a list of certificates, as BFT's BlockValidation does.
std::string IdentityQuorumText(const common::SignaturePolicyEnvelope& policy) {
  const auto& quorum = policy.rule().n_out_of();
  if (quorum.rules().empty() || quorum.rules_size() != policy.identities_size()) return {};
  std::string text = fmt::format("OutOf({}", quorum.n());
  for (int i = 0; i < quorum.rules_size(); ++i) {
    const common::MSPPrincipal& principal = policy.identities(i);
    const auto identity = msp::ParseSerializedIdentity(principal.principal());
    const auto certificate = msp::Certificate::FromPem(identity ? identity->id_bytes : "");
    if (!certificate || principal.principal_classification() != common::MSPPrincipal::IDENTITY ||
        !quorum.rules(i).has_signed_by() || quorum.rules(i).signed_by() != i)
      return {};
    text += fmt::format(", {} of {} (SHA-256 {}...)", (*certificate)->common_name(), identity->msp_id,
                        ShortHashOf((*certificate)->der()));
  }
  return Printable(text + ")");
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

// BFT's options are numbers and texts. Returns false for other metadata, such as Raft's, which begins with a message.
bool AddBftFacts(const std::string& path, const std::string& bytes, ConfigFacts& facts) {
  static constexpr std::array kNames = {"request_batch_max_count",
                                        "request_batch_max_bytes",
                                        "request_batch_max_interval",
                                        "incoming_message_buffer_size",
                                        "request_pool_size",
                                        "request_forward_timeout",
                                        "request_complain_timeout",
                                        "request_auto_remove_timeout",
                                        "request_max_bytes",
                                        "view_change_resend_interval",
                                        "view_change_timeout",
                                        "leader_heartbeat_timeout",
                                        "leader_heartbeat_count",
                                        "collect_timeout",
                                        "sync_on_start",
                                        "speed_up_view_change",
                                        "leader_rotation",
                                        "decisions_per_leader"};
  ConfigFacts options;
  wire::FieldReader reader(bytes);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    if (field.number > kNames.size() || field.IsBytes(1) || field.IsBytes(2)) return false;
    options.emplace(path + "/" + kNames.at(field.number - 1),
                    field.IsVarint(field.number) ? std::to_string(field.integer) : std::string(field.bytes));
  }
  if (reader.malformed()) return false;
  facts.merge(options);
  return true;
}

// A further block is marked, because it counts in a list of TLS CAs and not in the others.
void AddFurtherBlockFacts(const std::string& path, const std::string& bytes, ConfigFacts& facts) {
  int number = 0;
  for (auto block = msp::DecodePem(bytes); block; block = msp::DecodePem(block->rest)) {
    if (++number == 1) continue;
    const auto certificate = msp::Certificate::FromDer(block->content);
    facts.emplace(path, fmt::format("PEM block {} of an entry: {} {}", number, block->type,
                                    certificate ? CertificateTitle(**certificate)
                                                : fmt::format("(SHA-256 {}...)", ShortHashOf(block->content))));
  }
}

// Unknown fields mean another type.
void AddBytesFacts(const std::string& path, const std::string& bytes, ConfigFacts& facts) {
  if (path.ends_with("/MSP") && AddIdemixFacts(path, bytes, facts)) return;
  if (path.ends_with("/metadata") && AddBftFacts(path, bytes, facts)) return;
  const auto message = NewConfigMessage(path.substr(path.rfind('/') + 1));
  if (message && message->ParseFromString(bytes) && message->GetReflection()->GetUnknownFields(*message).empty()) {
    AddMessageFacts(path, *message, facts);
  } else if (const auto certificate = msp::Certificate::FromPem(bytes)) {
    facts.emplace(path, CertificateTitle(**certificate));
    AddFurtherBlockFacts(path, bytes, facts);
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

// A value, a policy or a mod_policy, with the facts that are shown of it.
struct ShownElement {
  std::string bytes;
  ConfigFacts facts;
};
using ShownElements = std::map<std::string, ShownElement>;

void AddShownElements(const std::string& path, const common::ConfigGroup& group, ShownElements& elements) {
  const auto add_text = [&](const std::string& name, const std::string& bytes, const std::string& text) {
    elements[name].bytes += bytes;
    elements[name].facts.emplace(name, text);
  };
  // Nearly every element is modified by "Admins", so only another policy is shown.
  const auto add_modifier = [&](const std::string& element, const std::string& policy) {
    if (!policy.empty() && policy != "Admins") add_text(element + "mod_policy", policy, policy);
  };
  add_modifier(path, group.mod_policy());
  for (const auto& entry : group.groups()) AddShownElements(path + entry.first + "/", entry.second, elements);
  for (const auto& entry : group.values()) {
    ShownElement& element = elements[path + entry.first];
    element.bytes += entry.second.value();
    AddBytesFacts(path + entry.first, entry.second.value(), element.facts);
    add_modifier(path + entry.first + "/", entry.second.mod_policy());
  }
  for (const auto& entry : group.policies()) {
    const common::Policy& policy = entry.second.policy();
    if (entry.second.has_policy())
      add_text(path + "Policies/" + entry.first, policy.SerializeAsString(), ChannelPolicyText(policy));
    add_modifier(path + "Policies/" + entry.first + "/", entry.second.mod_policy());
  }
}

// An element gets its hash as a fact if nothing else tells it from the one in `others`.
ConfigFacts ListShownFacts(const ShownElements& elements, const ShownElements& others) {
  const ShownElement absent;
  ConfigFacts facts;
  for (const auto& [path, element] : elements) {
    const ShownElement& other = others.contains(path) ? others.at(path) : absent;
    facts.insert(element.facts.begin(), element.facts.end());
    if (element.bytes != other.bytes && element.facts == other.facts)
      facts.emplace(path, fmt::format("bytes with the SHA-256 {}...", ShortHashOf(element.bytes)));
  }
  return facts;
}

}  // namespace

std::string ShortHashOf(base::ByteView bytes) {
  constexpr std::size_t kShortHashBytes = 8;
  return base::ToHex(crypto::Sha256(bytes).view().substr(0, kShortHashBytes));
}

std::string ChannelPolicyText(const common::Policy& policy) {
  common::SignaturePolicyEnvelope signature;
  common::ImplicitMetaPolicy implicit;
  if (policy.type() == common::Policy::SIGNATURE && signature.ParseFromString(policy.value())) {
    const std::string quorum = IdentityQuorumText(signature);
    return quorum.empty() ? SignaturePolicyText(policy.value()) : quorum;
  }
  if (policy.type() != common::Policy::IMPLICIT_META || !implicit.ParseFromString(policy.value()))
    return UndecodedText(policy.value());
  return common::ImplicitMetaPolicy::Rule_Name(implicit.rule()) + " " + implicit.sub_policy();
}

std::vector<json> DescribeConfigChanges(const common::ConfigGroup& before, const common::ConfigGroup& after) {
  ShownElements old_elements;
  ShownElements new_elements;
  AddShownElements("", before, old_elements);
  AddShownElements("", after, new_elements);
  const ConfigFacts old_facts = ListShownFacts(old_elements, new_elements);
  ConfigFacts new_facts = ListShownFacts(new_elements, old_elements);
  std::map<std::string, std::pair<json::array_t, json::array_t>> by_path;
  for (const auto& fact : old_facts) {
    if (new_facts.erase(fact) == 0) by_path[fact.first].first.emplace_back(Printable(fact.second));
  }
  for (const auto& [path, text] : new_facts) by_path[path].second.emplace_back(Printable(text));
  std::vector<json> changes;
  for (const auto& [path, texts] : by_path)
    changes.push_back({{"path", Printable(path)}, {"removed", texts.first}, {"added", texts.second}});
  return changes;
}

}  // namespace grapevine::tools
