#include "client/decoding/required_signers.h"

#include <fmt/ranges.h>

#include <set>
#include <utility>

#include "client/decoding/transaction_decoder.h"
#include "client/policy_text.h"
#include "client/printable.h"
#include "validation/policy_resolver.h"

namespace grapevine::tools {

namespace {

constexpr std::size_t kMaxRequiredRoles = 200;
constexpr char kUnsatisfiableText[] = "OR()";

}  // namespace

RequiredSigners::RequiredSigners(msp::ChannelConfigPtr config, const std::string& envelope)
    : config_(std::move(config)) {
  if (!envelope_.ParseFromString(envelope)) envelope_.Clear();
}

std::string RequiredSigners::Signature(const std::string& policy) {
  common::SignaturePolicyEnvelope whole;
  if (!whole.ParseFromString(policy)) whole.Clear();
  for (const common::MSPPrincipal& principal : whole.identities()) {
    common::MSPRole role;
    if (roles_.size() == kMaxRequiredRoles || principal.principal_classification() != common::MSPPrincipal::ROLE ||
        !role.ParseFromString(principal.principal()) ||
        !config_->application_organizations().contains(role.msp_identifier()))
      continue;
    common::SignaturePolicyEnvelope single;
    *single.add_identities() = principal;
    single.mutable_rule()->set_signed_by(0);
    const std::string quoted = PolicyText(single);
    roles_.emplace(Printable(quoted.substr(1, quoted.size() - 2)), single.SerializeAsString());
  }
  return SignaturePolicyText(policy);
}

std::string RequiredSigners::Application(const std::string& policy) {
  common::ApplicationPolicy parsed;
  if (!parsed.ParseFromString(policy)) return UndecodedText(policy);
  if (parsed.has_signature_policy()) return Signature(parsed.signature_policy().SerializeAsString());
  return Reference(parsed.channel_config_policy_reference());
}

std::string RequiredSigners::Lifecycle() {
  const std::string path = "/Channel/Application/LifecycleEndorsement";
  return config_->policies().Has(path) ? Reference(path) : "a majority of the channel's organisations";
}

std::string RequiredSigners::ImplicitCollection(const std::string& msp_id) {
  const auto organization = config_->application_organizations().find(msp_id);
  if (organization == config_->application_organizations().end())
    return fmt::format("that of {}, which is not in the channel", Printable(msp_id));
  const std::string path = "/Channel/Application/" + organization->second.group + "/Endorsement";
  return config_->policies().Has(path) ? Reference(path) : Signature(validation::MembersPolicy(1, {msp_id}));
}

std::string RequiredSigners::Reference(const std::string& path) {
  constexpr base::ByteView kRoot = "/Channel/";
  const std::string relative = path.starts_with(kRoot) ? path.substr(kRoot.size()) : path;
  if (!config_->policies().Has(std::string(kRoot) + relative)) return Printable(path) + ", which does not exist";
  return fmt::format("{} = {}", Printable(path), InGroup(envelope_.config().channel_group(), relative));
}

// An ImplicitMeta policy is written as a gate over the policies of the groups below.
std::string RequiredSigners::InGroup(const common::ConfigGroup& group, const std::string& path) {
  if (const std::size_t slash = path.find('/'); slash != std::string::npos) {
    const auto inner = group.groups().find(path.substr(0, slash));
    return inner == group.groups().end() ? kUnsatisfiableText : InGroup(inner->second, path.substr(slash + 1));
  }
  const auto found = group.policies().find(path);
  if (found == group.policies().end()) return kUnsatisfiableText;
  const common::Policy& policy = found->second.policy();
  if (policy.type() == common::Policy::SIGNATURE) return Signature(policy.value());
  common::ImplicitMetaPolicy implicit;
  if (!implicit.ParseFromString(policy.value())) return UndecodedText(policy.value());
  std::multiset<std::string> parts;
  for (const auto& entry : group.groups()) parts.insert(InGroup(entry.second, implicit.sub_policy()));
  if (implicit.rule() == common::ImplicitMetaPolicy::MAJORITY)
    return fmt::format("OutOf({},{})", parts.size() / 2 + 1, fmt::join(parts, ","));
  return fmt::format("{}({})", implicit.rule() == common::ImplicitMetaPolicy::ALL ? "AND" : "OR",
                     fmt::join(parts, ","));
}

std::vector<std::string> RequiredSigners::Lacking(std::span<const msp::IdentityPtr> endorsers) const {
  validation::PolicyResolver policies(config_, msp::PolicyVersions::kAll);
  std::vector<std::string> all;
  std::vector<std::string> lacking;
  for (const auto& [name, policy] : roles_) {
    all.push_back(name);
    if (!policies.Signature(policy)->EvaluateSigners(endorsers)) lacking.push_back(name);
  }
  return lacking.empty() ? all : lacking;
}

}  // namespace grapevine::tools
