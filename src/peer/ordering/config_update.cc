#include "ordering/config_update.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "ordering/config_tree.h"
#include "ordering/decode.h"
#include "ordering/names.h"

namespace grapevine::ordering {

using base::ErrorCode;
using base::Fail;
using base::Result;
using ::common::ConfigGroup;

namespace {

constexpr char kGroupLabel[] = "[Group]  ";
constexpr char kValueLabel[] = "[Value]  ";
constexpr char kPolicyLabel[] = "[Policy] ";
constexpr char kRootPath[] = "/Channel";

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

Result<void> CheckKey(const char* label, const std::string& name) {
  const auto legal = CheckElementName(name);
  if (!legal) return base::Wrap(legal.error(), "illegal characters in key: {}", label);
  return {};
}

Result<void> Flatten(const ConfigGroup& group, const std::string& path, Elements& elements) {
  elements[kGroupLabel + path] = {.content = &group, .scope = path};
  for (const auto& [name, child] : group.groups()) {
    if (auto legal = CheckKey(kGroupLabel, name); !legal) return legal;
    if (auto flattened = Flatten(child, path + "/" + name, elements); !flattened) return flattened;
  }
  for (const auto& [name, value] : group.values()) {
    if (auto legal = CheckKey(kValueLabel, name); !legal) return legal;
    elements[kValueLabel + path + "/" + name] = {.content = &value, .scope = path};
  }
  for (const auto& [name, policy] : group.policies()) {
    if (auto legal = CheckKey(kPolicyLabel, name); !legal) return legal;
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
Result<std::vector<msp::IdentityPtr>> SignersOf(const ::common::ConfigUpdateEnvelope& envelope,
                                                const msp::MspManager& members) {
  std::vector<msp::IdentityPtr> signers;
  for (const ::common::ConfigSignature& signature : envelope.signatures()) {
    ::common::SignatureHeader header;
    if (!Decode(signature.signature_header(), header)) {
      return Fail(ErrorCode::kInvalid, "error unmarshalling SignatureHeader: {}", kMalformed);
    }
    auto signer = members.Deserialize(header.creator());
    if (!signer) continue;
    const bool has_signed = std::ranges::any_of(signers, [&](const msp::IdentityPtr& earlier) {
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

// A new element needs no signature of its own: it only appears if its group is changed, too.
Result<void> CheckChange(const std::string& key, const Element& changed, const Elements& current,
                         const msp::PolicyTree& policies, const std::vector<msp::IdentityPtr>& signers) {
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
  const std::string& name = existing.mod_policy();
  const std::string policy = name.starts_with('/') ? name : existing.scope + "/" + name;
  if (!policies.Has(policy)) return Fail(ErrorCode::kInvalid, "unexpected missing policy {} for item {}", name, key);
  const auto allowed = policies.Get(policy)->EvaluateSigners(signers);
  if (!allowed) return base::Wrap(allowed.error(), "policy for {} not satisfied", key);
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

}  // namespace

Result<::common::Config> ApplyUpdate(const ChannelRules& current, const ::common::ConfigUpdateEnvelope& envelope,
                                     const ::common::ConfigUpdate& update) {
  const msp::ChannelConfig& config = *current.config;
  if (update.channel_id() != config.channel_id()) {
    return Fail(ErrorCode::kInvalid, "ConfigUpdate for channel '{}' but envelope for channel '{}'", update.channel_id(),
                config.channel_id());
  }
  auto elements = ElementsOf("the current config", true, current.tree.channel_group());
  if (!elements) return std::unexpected(elements.error());
  const auto read = ElementsOf("ReadSet", update.has_read_set(), update.read_set());
  if (!read) return std::unexpected(read.error());
  if (auto fresh = CheckReadSet(*read, *elements); !fresh) return base::Wrap(fresh.error(), "error validating ReadSet");
  auto changed = ElementsOf("WriteSet", update.has_write_set(), update.write_set());
  if (!changed) return std::unexpected(changed.error());
  std::erase_if(*changed, [&](const auto& entry) {
    const auto context = read->find(entry.first);
    return context != read->end() && context->second.version() == entry.second.version();
  });

  const auto signers = SignersOf(envelope, config.msp_manager());
  if (!signers) return std::unexpected(signers.error());
  if (changed->empty()) {
    return Fail(ErrorCode::kInvalid, "error validating DeltaSet: delta set was empty -- update would have no effect");
  }
  for (const auto& [key, element] : *changed) {
    const auto allowed = CheckChange(key, element, *elements, config.policies(), *signers);
    if (!allowed) return base::Wrap(allowed.error(), "error validating DeltaSet");
  }
  for (const auto& [key, element] : *changed) (*elements)[key] = element;

  ::common::Config next;
  next.set_sequence(current.tree.sequence() + 1);
  ConfigGroup& root = *next.mutable_channel_group();
  root = BuildGroup(*elements, kRootPath);
  if (ChildOf(root, kOrdererGroup).values().contains(kCapabilitiesValue)) FillEmptyModPolicies(root);
  return next;
}

}  // namespace grapevine::ordering
