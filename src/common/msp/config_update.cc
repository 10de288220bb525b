#include "msp/config_update.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/error_cause.h"
#include "common/configtx.pb.h"
#include "msp/config_message.h"
#include "msp/config_values.h"

namespace grapevine::msp {

using base::ErrorCode;
using base::Fail;
using base::Result;
using ::common::ConfigGroup;

namespace {

constexpr char kGroupLabel[] = "[Group]  ";
constexpr char kValueLabel[] = "[Value]  ";
constexpr char kPolicyLabel[] = "[Policy] ";
constexpr char kRootPath[] = "/Channel";
constexpr std::size_t kMaxElementName = 249;

// A group, value or policy of a tree, which must outlive it.
struct Element {
  std::variant<const ConfigGroup*, const ::common::ConfigValue*, const ::common::ConfigPolicy*> content;
  std::string scope;  // the path of the group in which a relative mod_policy is looked up

  std::uint64_t version() const {
    return std::visit([](const auto* part) { return part->version(); }, content);
  }
  const std::string& mod_policy() const {
    return std::visit([](const auto* part) -> const std::string& { return part->mod_policy(); }, content);
  }
};
// The key is a label followed by the path.
using Elements = std::map<std::string, Element>;

Result<void> CheckElementName(std::string_view name) {
  const auto is_legal = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '-';
  };
  if (name.empty()) return Fail(ErrorCode::kInvalid, "config ID illegal, cannot be empty");
  if (name.size() > kMaxElementName) {
    return Fail(ErrorCode::kInvalid, "config ID illegal, cannot be longer than {}", kMaxElementName);
  }
  if (name == "." || name == "..") return Fail(ErrorCode::kInvalid, "name '{}' for config ID is not allowed", name);
  if (std::ranges::all_of(name, is_legal)) return {};
  return Fail(ErrorCode::kInvalid, "config ID '{}' contains illegal characters", name);
}

Result<void> CheckKey(const char* label, const std::string& name) {
  const auto legal = CheckElementName(name);
  if (!legal) return base::Wrap(legal.error(), "illegal characters in key: {}", label);
  return {};
}

Result<void> Flatten(const ConfigGroup& group, const std::string& path, Elements& elements) {
  elements[kGroupLabel + path] = {.content = &group, .scope = path};
  for (const auto& [name, child] : group.groups()) {
    GRAPEVINE_TRY(CheckKey(kGroupLabel, name));
    GRAPEVINE_TRY(Flatten(child, path + "/" + name, elements));
  }
  for (const auto& [name, value] : group.values()) {
    GRAPEVINE_TRY(CheckKey(kValueLabel, name));
    elements[kValueLabel + path + "/" + name] = {.content = &value, .scope = path};
  }
  for (const auto& [name, policy] : group.policies()) {
    GRAPEVINE_TRY(CheckKey(kPolicyLabel, name));
    elements[kPolicyLabel + path + "/" + name] = {.content = &policy, .scope = path};
  }
  return {};
}

Result<Elements> ElementsOf(const char* name, bool is_present, const ConfigGroup& root) {
  Elements elements;
  if (!is_present) return elements;
  const auto flattened = Flatten(root, kRootPath, elements);
  if (!flattened) return base::Wrap(flattened.error(), "error mapping {}", name);
  return elements;
}

Result<void> CheckReadSet(const Elements& read, const Elements& current) {
  for (const auto& [key, element] : read) {
    const auto existing = current.find(key);
    if (existing == current.end()) {
      return Fail(ErrorCode::kInvalid, "existing config does not contain element for {} but was in the read set", key);
    }
    if (existing->second.version() == element.version()) continue;
    return Fail(ErrorCode::kInvalid,
                "proposed update requires that key {} be at version {}, but it is currently at version {}", key,
                element.version(), existing->second.version());
  }
  return {};
}

// Each signature covers a copy of the update, so they are verified one at a time.
Result<std::vector<IdentityPtr>> SignersOf(const ::common::ConfigUpdateEnvelope& envelope, const MspManager& members) {
  std::vector<IdentityPtr> signers;
  for (const ::common::ConfigSignature& signature : envelope.signatures()) {
    ::common::SignatureHeader header;
    if (!DecodeConfigMessage(signature.signature_header(), header)) {
      return Fail(ErrorCode::kInvalid,
                  "error unmarshalling SignatureHeader: proto: cannot parse invalid wire-format data");
    }
    auto signer = members.Deserialize(header.creator());
    if (!signer) continue;
    const bool has_signed = std::ranges::any_of(signers, [&](const IdentityPtr& earlier) {
      return earlier->msp_id() == (*signer)->msp_id() && earlier->identifier() == (*signer)->identifier();
    });
    if (!has_signed &&
        (*signer)->Verify(signature.signature_header() + envelope.config_update(), signature.signature())) {
      signers.push_back(std::move(*signer));
    }
  }
  return signers;
}

Result<void> CheckModPolicy(std::string_view path) {
  if (path.empty()) return Fail(ErrorCode::kInvalid, "mod_policy not set");
  if (path.starts_with('/')) path.remove_prefix(1);
  for (std::size_t index = 0;; ++index) {
    const std::size_t end = path.find('/');
    const auto legal = CheckElementName(path.substr(0, end));
    if (!legal) return base::Wrap(legal.error(), "path element at {} is invalid", index);
    if (end == std::string_view::npos) return {};
    path.remove_prefix(end + 1);
  }
}

// Fabric drops the character after /Channel, whatever that is.
std::string PathOfModPolicy(const Element& element) {
  const std::string& name = element.mod_policy();
  if (!name.starts_with('/')) return element.scope + "/" + name;
  std::string path = name;
  if (path.starts_with(kRootPath) && path != kRootPath) path[std::string_view(kRootPath).size()] = '/';
  return path;
}

// A new element needs no signature of its own: it only appears if its group is changed, too.
Result<void> CheckChange(const std::string& key, const Element& changed, const Elements& current,
                         const PolicyTree& policies, const std::vector<IdentityPtr>& signers,
                         std::vector<MissingSignatures>& missing) {
  if (const auto legal = CheckModPolicy(changed.mod_policy()); !legal) {
    return base::Wrap(legal.error(), "invalid mod_policy for element {}", key);
  }
  const auto found = current.find(key);
  if (found == current.end()) {
    if (changed.version() == 0) return {};
    return Fail(ErrorCode::kInvalid, "attempted to set key {} to version {}, but key does not exist", key,
                changed.version());
  }
  const Element& existing = found->second;
  if (changed.version() != existing.version() + 1) {
    return Fail(ErrorCode::kInvalid, "attempt to set key {} to version {}, but key is at version {}", key,
                changed.version(), existing.version());
  }
  const std::string policy = PathOfModPolicy(existing);
  if (existing.mod_policy().empty() || !policies.Has(policy)) {
    return Fail(ErrorCode::kInvalid, "unexpected missing policy {} for item {}", existing.mod_policy(), key);
  }
  if (auto allowed = policies.Get(policy)->EvaluateSigners(signers); !allowed) {
    for (const IdentityPtr& signer : signers) {
      if (!signer->possible_forms().empty()) allowed = signer->validation();  // Its error has the remedy.
    }
    missing.push_back({.element = key, .policy = policy, .reason = allowed.error().message});
  }
  return {};
}

// A group gives the names of its members, and `elements` gives their content. Every name is there, because an element
// of the write set is either changed or in the read set, and so in the current configuration.
ConfigGroup BuildGroup(const Elements& elements, const std::string& path) {
  ConfigGroup group = *std::get<const ConfigGroup*>(elements.at(kGroupLabel + path).content);
  for (auto& [name, child] : *group.mutable_groups()) child = BuildGroup(elements, path + "/" + name);
  for (auto& [name, value] : *group.mutable_values()) {
    value = *std::get<const ::common::ConfigValue*>(elements.at(kValueLabel + path + "/" + name).content);
  }
  for (auto& [name, policy] : *group.mutable_policies()) {
    policy = *std::get<const ::common::ConfigPolicy*>(elements.at(kPolicyLabel + path + "/" + name).content);
  }
  return group;
}

void FillEmptyModPolicies(ConfigGroup& group) {
  const auto fill = [](auto& part) {
    if (part.mod_policy().empty()) part.set_mod_policy("Admins");
  };
  fill(group);
  for (auto& [name, child] : *group.mutable_groups()) FillEmptyModPolicies(child);
  for (auto& [name, value] : *group.mutable_values()) fill(value);
  for (auto& [name, policy] : *group.mutable_policies()) fill(policy);
}

// Returns the element's encoding, without the members of a group.
std::string OwnContentOf(const Element& element) {
  const auto* const group = std::get_if<const ConfigGroup*>(&element.content);
  if (group == nullptr) return std::visit([](const auto* part) { return part->SerializeAsString(); }, element.content);
  ConfigGroup own = **group;
  own.clear_groups();
  own.clear_values();
  own.clear_policies();
  return own.SerializeAsString();
}

Result<void> CheckSameTree(const ::common::Config& derived, const ::common::Config& stated) {
  const auto right = ElementsOf("the update's result", true, derived.channel_group());
  const auto found = ElementsOf("the new config", stated.has_channel_group(), stated.channel_group());
  if (!right || !found) return std::unexpected((right ? found : right).error());
  for (const auto& [one, other] : {std::pair(&*found, &*right), std::pair(&*right, &*found)}) {
    for (const auto& [key, element] : *one) {
      const auto twin = other->find(key);
      if (twin != other->end() && OwnContentOf(twin->second) == OwnContentOf(element)) continue;
      return Fail(ErrorCode::kInvalid, "the new configuration differs from its update's result in {}", key);
    }
  }
  return {};
}

// Decodes the payload of an envelope, which must be of this type.
bool DecodePayloadOfType(const ::common::Envelope& envelope, ::common::HeaderType type, ::common::Payload& payload,
                         ::common::ChannelHeader& header) {
  return DecodeConfigMessage(envelope.payload(), payload) &&
         DecodeConfigMessage(payload.header().channel_header(), header) && header.type() == type;
}

// The envelope around the update says nothing about its signers, so only its type is checked.
Result<void> CheckLastUpdate(const ChannelConfig& current, const ::common::ConfigEnvelope& next) {
  ::common::Payload payload;
  ::common::ChannelHeader header;
  ::common::ConfigUpdateEnvelope envelope;
  ::common::ConfigUpdate update;
  if (!DecodePayloadOfType(next.last_update(), ::common::CONFIG_UPDATE, payload, header) ||
      !DecodeConfigMessage(payload.data(), envelope) ||
      !DecodeConfigMessage(envelope.config_update(), update, UnknownFields::kKept)) {
    return Fail(ErrorCode::kInvalid, "its last_update is missing, or is no well-formed CONFIG_UPDATE");
  }
  ::common::Config derived;
  GRAPEVINE_ASSIGN(const auto& missing, ApplyUpdate(current, current.tree(), envelope, update, derived));
  if (auto is_signed = CheckSigned(missing); !is_signed) {
    return Fail(ErrorCode::kDenied, "{}; its mod_policy is {}", is_signed.error().message, missing.front().policy);
  }
  return CheckSameTree(derived, next.config());
}

Result<void> CheckSuccessor(const ChannelConfig& current, base::ByteView config_envelope) {
  ::common::ConfigEnvelope next;
  if (!DecodeConfigMessage(config_envelope, next, UnknownFields::kKept) || !next.has_config()) {
    return Fail(ErrorCode::kInvalid, "it has no common.ConfigEnvelope with a configuration");
  }
  if (const std::uint64_t sequence = next.config().sequence(); sequence != current.sequence() + 1) {
    return Fail(sequence > current.sequence() ? ErrorCode::kUnavailable : ErrorCode::kInvalid,
                "configuration {} does not follow configuration {}", sequence, current.sequence());
  }
  GRAPEVINE_TRY(CheckLastUpdate(current, next));
  GRAPEVINE_TRY(CheckSuccession(current.tree(), next.config()));
  if (!KnowsCapabilitiesOf(next.config().channel_group())) return {};
  const ChannelConfigPtr relative(ChannelConfigPtr(), &current);  // This pointer does not own the configuration.
  const auto legal = ChannelConfig::FromEnvelope(current.channel_id(), config_envelope, {&relative, 1});
  return legal ? Result<void>() : std::unexpected(legal.error());
}

// Fabric's peers mark a transaction that fails here as invalid, and keep their configuration.
Result<void> CheckSignedSuccessor(const ChannelConfig& current, base::ByteView transaction) {
  ::common::Envelope envelope;
  ::common::Payload payload;
  ::common::ChannelHeader header;
  ::common::SignatureHeader sender;
  if (!DecodeConfigMessage(transaction, envelope) ||
      !DecodePayloadOfType(envelope, ::common::CONFIG, payload, header) ||
      !DecodeConfigMessage(payload.header().signature_header(), sender) || header.epoch() != 0 ||
      sender.nonce().empty()) {
    return Fail(ErrorCode::kInvalid, "its transaction has malformed headers");
  }
  // This comes first, because the creator of a later configuration may be no member yet.
  GRAPEVINE_TRY(CheckSuccessor(current, payload.data()));
  const auto creator = current.msp_manager().Deserialize(sender.creator());
  Result<void> is_signed = creator ? (*creator)->validation() : std::unexpected(creator.error());
  if (is_signed) is_signed = (*creator)->Verify(envelope.payload(), envelope.signature());
  if (is_signed) return {};
  return Fail(ErrorCode::kInvalid, "no member has signed its transaction: {}", is_signed.error().message);
}

Result<void> AsRefusedUpdate(const Result<void>& outcome) {
  if (outcome) return {};
  const ErrorCode code = outcome.error().code == ErrorCode::kUnavailable ? ErrorCode::kUnavailable : ErrorCode::kDenied;
  return base::WithCause(base::ErrorCause::kRefusedUpdate,
                         Fail(code, "invalid configuration update: {}", outcome.error().message));
}

// `kind` is the word for the organisations below these groups.
Result<void> CheckMspIdsStay(const char* kind, const ConfigGroup& before, const ConfigGroup& after) {
  for (const auto& [name, group] : before.groups()) {
    const auto twin = after.groups().find(name);
    if (twin == after.groups().end()) continue;
    const std::string old_id = MspIdOfGroup(group);
    if (const std::string new_id = MspIdOfGroup(twin->second); new_id != old_id && !new_id.empty()) {
      return Fail(ErrorCode::kInvalid, "{} org {} attempted to change MSP ID from {} to {}", kind, name, old_id,
                  new_id);
    }
    GRAPEVINE_TRY(CheckMspIdsStay(kind, group, twin->second));
  }
  return {};
}

}  // namespace

Result<void> CheckNextConfig(const ChannelConfig& current, base::ByteView config_envelope) {
  return AsRefusedUpdate(CheckSuccessor(current, config_envelope));
}

Result<void> CheckConfigTransaction(const ChannelConfig& current, base::ByteView transaction) {
  return AsRefusedUpdate(CheckSignedSuccessor(current, transaction));
}

Result<std::vector<MissingSignatures>> ApplyUpdate(const ChannelConfig& current, const ::common::Config& tree,
                                                   const ::common::ConfigUpdateEnvelope& envelope,
                                                   const ::common::ConfigUpdate& update, ::common::Config& next) {
  if (update.channel_id() != current.channel_id()) {
    return Fail(ErrorCode::kInvalid, "ConfigUpdate for channel '{}' but envelope for channel '{}'", update.channel_id(),
                current.channel_id());
  }
  GRAPEVINE_ASSIGN(auto&& elements, ElementsOf("the current config", true, tree.channel_group()));
  GRAPEVINE_ASSIGN(const auto& read, ElementsOf("ReadSet", update.has_read_set(), update.read_set()));
  if (auto fresh = CheckReadSet(read, elements); !fresh) return base::Wrap(fresh.error(), "error validating ReadSet");
  GRAPEVINE_ASSIGN(auto&& changed, ElementsOf("WriteSet", update.has_write_set(), update.write_set()));
  std::erase_if(changed, [&](const auto& entry) {
    const auto context = read.find(entry.first);
    return context != read.end() && context->second.version() == entry.second.version();
  });

  GRAPEVINE_ASSIGN(const auto& signers, SignersOf(envelope, current.msp_manager()));
  if (changed.empty()) {
    return Fail(ErrorCode::kInvalid, "error validating DeltaSet: delta set was empty -- update would have no effect");
  }
  std::vector<MissingSignatures> missing;
  for (const auto& [key, element] : changed) {
    const auto allowed = CheckChange(key, element, elements, current.policies(), signers, missing);
    if (!allowed) return base::Wrap(allowed.error(), "error validating DeltaSet");
  }
  for (const auto& [key, element] : changed) elements[key] = element;

  next.set_sequence(tree.sequence() + 1);
  ConfigGroup& root = *next.mutable_channel_group();
  root = BuildGroup(elements, kRootPath);
  // This also holds for an update that removes the value.
  if (elements.contains(std::string(kValueLabel) + "/Channel/Orderer/Capabilities")) FillEmptyModPolicies(root);
  return missing;
}

Result<void> CheckSigned(const std::vector<MissingSignatures>& missing) {
  if (missing.empty()) return {};
  return Fail(ErrorCode::kDenied, "error validating DeltaSet: policy for {} not satisfied: {}", missing.front().element,
              missing.front().reason);
}

Result<void> CheckSuccession(const ::common::Config& current, const ::common::Config& next) {
  const auto& before = current.channel_group().groups();
  const auto& after = next.channel_group().groups();
  for (const auto& [kind, name] : {std::pair("orderer", "Orderer"), std::pair("application", "Application"),
                                   std::pair("consortiums", "Consortiums")}) {
    if (!before.contains(name)) continue;
    if (!after.contains(name)) {
      return Fail(ErrorCode::kInvalid, "current config has {} section, but new config does not", kind);
    }
    GRAPEVINE_TRY(CheckMspIdsStay(kind, before.at(name), after.at(name)));
  }
  if (!before.contains("Consortiums") && after.contains("Consortiums")) {
    return Fail(ErrorCode::kInvalid, "current config has no consortiums section, but new config does");
  }
  if (!before.contains("Orderer") || AllowsMigration(current.channel_group())) return {};
  const std::string old_type = ConsensusTypeOf(before.at("Orderer"));
  const std::string new_type = ConsensusTypeOf(after.at("Orderer"));
  if (old_type == new_type) return {};
  return Fail(ErrorCode::kInvalid, "attempted to change consensus type from {} to {} without channel capability V1_4_2",
              old_type, new_type);
}

}  // namespace grapevine::msp
