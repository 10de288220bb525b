// A channel's configuration in the form of tests/data/projects/*/expected/channel-*.json, for comparing.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "base/ascii.h"
#include "common/configtx.pb.h"
#include "common/configuration.pb.h"
#include "common/policies.pb.h"
#include "msp/msp_config.pb.h"
#include "msp/msp_principal.pb.h"
#include "orderer/configuration.pb.h"
#include "peer/configuration.pb.h"

namespace grapevine::tools::project {

// A development network has its own ordering service and addresses.
inline bool IsNetworksOwn(const std::string& element) {
  const auto own = {"/ConsensusType", "/Orderers", "/OrdererAddresses", "/Endpoints", "/AnchorPeers"};
  return std::ranges::any_of(own, [&](const char* name) { return element.ends_with(name); });
}

template <typename Message>
Message Parsed(const std::string& bytes) {
  Message message;
  if (!message.ParseFromString(bytes)) throw std::runtime_error("malformed " + std::string(message.GetTypeName()));
  return message;
}

inline std::string WithOutOf(const common::SignaturePolicy& rule, const common::SignaturePolicyEnvelope& policy) {
  if (!rule.has_n_out_of()) {
    const auto role = Parsed<common::MSPRole>(policy.identities(rule.signed_by()).principal());
    return fmt::format("'{}.{}'", role.msp_identifier(), base::ToLower(common::MSPRole::MSPRoleType_Name(role.role())));
  }
  std::string text = fmt::format("OutOf({}", rule.n_out_of().n());
  for (const common::SignaturePolicy& part : rule.n_out_of().rules()) text += ", " + WithOutOf(part, policy);
  return text + ")";
}

inline std::string PolicyElement(const common::Policy& policy) {
  if (policy.type() == common::Policy::SIGNATURE) {
    const auto envelope = Parsed<common::SignaturePolicyEnvelope>(policy.value());
    return WithOutOf(envelope.rule(), envelope);
  }
  const auto implicit = Parsed<common::ImplicitMetaPolicy>(policy.value());
  return common::ImplicitMetaPolicy::Rule_Name(implicit.rule()) + " " + implicit.sub_policy();
}

inline nlohmann::json ValueElement(const std::string& key, const std::string& value) {
  if (key == "HashingAlgorithm") return {{"name", Parsed<common::HashingAlgorithm>(value).name()}};
  if (key == "Consortium") return {{"name", Parsed<common::Consortium>(value).name()}};
  if (key == "BlockDataHashingStructure") return {{"width", Parsed<common::BlockDataHashingStructure>(value).width()}};
  if (key == "BatchTimeout") return {{"timeout", Parsed<orderer::BatchTimeout>(value).timeout()}};
  nlohmann::json element;
  if (key == "ChannelRestrictions" && !value.empty()) {
    element["max_count"] = std::to_string(Parsed<orderer::ChannelRestrictions>(value).max_count());
  } else if (key == "BatchSize") {
    const auto size = Parsed<orderer::BatchSize>(value);
    element = {{"max_message_count", size.max_message_count()},
               {"absolute_max_bytes", size.absolute_max_bytes()},
               {"preferred_max_bytes", size.preferred_max_bytes()}};
  } else if (key == "Capabilities") {
    const auto capabilities = Parsed<common::Capabilities>(value);
    std::set<std::string> names;
    for (const auto& entry : capabilities.capabilities()) names.insert(entry.first);
    element = names;
  } else if (key == "ACLs") {
    const auto acls = Parsed<protos::ACLs>(value);
    for (const auto& [resource, acl] : acls.acls()) element["acls"][resource]["policy_ref"] = acl.policy_ref();
  } else if (key == "MSP") {
    const auto config = Parsed<::msp::FabricMSPConfig>(Parsed<::msp::MSPConfig>(value).config());
    element = {
        {"name", config.name()}, {"node_ous", config.fabric_node_ous().enable()}, {"admins", config.admins_size()}};
  }
  return element;
}

// Returns "KIND PATH" -> [mod_policy, content], without what is the network's own.
inline nlohmann::json ChannelElements(const common::ConfigGroup& group, const std::string& path = "/Channel") {
  nlohmann::json elements;
  elements["group " + path] = nlohmann::json::array({group.mod_policy()});
  for (const auto& [name, policy] : group.policies()) {
    elements[fmt::format("policy {}/{}", path, name)] =
        nlohmann::json::array({policy.mod_policy(), PolicyElement(policy.policy())});
  }
  for (const auto& [name, value] : group.values()) {
    if (IsNetworksOwn("/" + name)) continue;
    elements[fmt::format("value {}/{}", path, name)] =
        nlohmann::json::array({value.mod_policy(), ValueElement(name, value.value())});
  }
  for (const auto& [name, inner] : group.groups()) elements.update(ChannelElements(inner, path + "/" + name));
  return elements;
}

}  // namespace grapevine::tools::project
