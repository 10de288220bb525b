#include "reconfig/setting_edits.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "base/duration.h"
#include "client/policy_text.h"
#include "orderer/configuration.pb.h"
#include "peer/configuration.pb.h"
#include "reconfig/consensus.h"
#include "reconfig/orderer_edits.h"

namespace grapevine::tools::reconfig {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

Result<ConfigGroup*> EnterGroup(ConfigGroup& parent, const std::string& name) {
  if (parent.groups().contains(name)) return &parent.mutable_groups()->at(name);
  std::set<std::string> names;
  for (const auto& entry : parent.groups()) names.insert(entry.first);
  return Fail(ErrorCode::kInvalid, "there is no group '{}'; the groups there are: {}", name, fmt::join(names, ", "));
}

// Fabric's tools number the principals of one rule differently.
bool IsSameRule(const ::common::Policy& present, const ::common::Policy& wanted) {
  ::common::SignaturePolicyEnvelope one;
  ::common::SignaturePolicyEnvelope other;
  return present.type() == ::common::Policy::SIGNATURE && wanted.type() == present.type() &&
         one.ParseFromString(present.value()) && other.ParseFromString(wanted.value()) &&
         PolicyText(one) == PolicyText(other);
}

}  // namespace

Result<void> SetAnchorPeers(Draft& draft, const std::string& msp_id, const std::vector<std::string>& addresses) {
  ::protos::AnchorPeers anchors;
  for (const std::string& address : addresses) {
    GRAPEVINE_ASSIGN(const auto& parts, ParseAddress(address));
    ::protos::AnchorPeer& anchor = *anchors.add_anchor_peers();
    anchor.set_host(parts.host);
    anchor.set_port(parts.port);
  }
  const auto groups = FindOrganizations(draft.channel, kApplicationGroup, msp_id);
  if (groups.empty()) return Fail(ErrorCode::kInvalid, "{} is no application organisation of the channel", msp_id);
  for (ConfigGroup* group : groups) PutValue(*group, "AnchorPeers", anchors);
  return {};
}

Result<void> SetBatchSize(Draft& draft, const BatchLimits& limits) {
  if (!limits.transactions && !limits.max_bytes && !limits.preferred_bytes)
    return Fail(ErrorCode::kInvalid, "name a count of transactions, --max-bytes or --preferred-bytes");
  ConfigGroup& group = (*draft.channel.mutable_groups())[kOrdererGroup];
  auto size = ValueOf<::orderer::BatchSize>(group, "BatchSize");
  size.set_max_message_count(limits.transactions.value_or(size.max_message_count()));
  size.set_absolute_max_bytes(limits.max_bytes.value_or(size.absolute_max_bytes()));
  size.set_preferred_max_bytes(
      limits.preferred_bytes.value_or(std::min(size.preferred_max_bytes(), size.absolute_max_bytes())));
  PutValue(group, "BatchSize", size);
  if (!IsBft(draft.channel)) return {};
  // Fabric 3.1 takes these two options from BatchSize, so they are kept equal to it.
  if (limits.transactions) PutBftOption(draft.channel, BftOption::kBatchCount, *limits.transactions);
  if (limits.max_bytes) PutBftOption(draft.channel, BftOption::kBatchBytes, *limits.max_bytes);
  if (BftNumber(draft.channel, BftOption::kRequestBytes) > size.absolute_max_bytes())
    PutBftOption(draft.channel, BftOption::kRequestBytes, size.absolute_max_bytes());
  if (limits.preferred_bytes) draft.notes.emplace_back("BFT's orderers do not read the preferred bytes");
  return {};
}

Result<void> SetBatchTimeout(Draft& draft, const std::string& timeout) {
  if (base::ParseDuration(timeout).value_or(base::Duration()) <= base::Duration() || base::LacksUnit(timeout))
    return Fail(ErrorCode::kInvalid, "'{}' is no positive duration such as 500ms or 2s", timeout);
  ::orderer::BatchTimeout value;
  value.set_timeout(timeout);
  PutValue((*draft.channel.mutable_groups())[kOrdererGroup], "BatchTimeout", value);
  if (IsBft(draft.channel)) PutBftOption(draft.channel, BftOption::kBatchInterval, timeout);
  return {};
}

Result<void> SetAcl(Draft& draft, const std::string& resource, const std::string& policy) {
  GRAPEVINE_ASSIGN(const auto& group, EnterGroup(draft.channel, kApplicationGroup));
  if (policy.empty() || policy.find_first_of("( ") != std::string::npos) {
    return Fail(ErrorCode::kInvalid,
                "an ACL takes the path of a policy, such as /Channel/Application/Writers; `grapevine channel change "
                "policy` makes a new one");
  }
  auto acls = ValueOf<::protos::ACLs>(*group, "ACLs");
  (*acls.mutable_acls())[resource].set_policy_ref(policy);
  PutValue(*group, "ACLs", acls);
  return {};
}

Result<void> SetPolicy(Draft& draft, const std::string& path, const std::string& rule) {
  constexpr std::string_view kRoot = "/Channel/";
  if (!path.starts_with(kRoot) || path.ends_with('/'))
    return Fail(ErrorCode::kInvalid, "'{}' is no path of a policy, such as /Channel/Application/Org1MSP/Writers", path);
  GRAPEVINE_ASSIGN(auto&& policy, rule.contains('(') ? ParseSignatureRule(rule) : ParseImplicitRule(rule));
  ConfigGroup* group = &draft.channel;
  std::string name = path.substr(kRoot.size());
  for (std::size_t slash = name.find('/'); slash != std::string::npos; slash = name.find('/')) {
    const auto child = EnterGroup(*group, name.substr(0, slash));
    if (!child) return base::Wrap(child.error(), "{}", path);
    group = *child;
    name.erase(0, slash + 1);
  }
  if (!group->policies().contains(name)) {
    draft.notes.push_back(path + " is a new policy, which has no effect until something refers to it");
  } else if (IsSameRule(group->policies().at(name).policy(), policy)) {
    return {};
  }
  PutPolicy(*group, name, std::move(policy));
  return {};
}

Result<void> AddCapability(Draft& draft, const std::string& section, const std::string& name) {
  const std::string lower = base::ToLower(section);
  if (lower != "channel" && lower != "orderer" && lower != "application")
    return Fail(ErrorCode::kInvalid, "'{}' has no capabilities; write channel, orderer or application", section);
  const auto group = lower == "channel"
                         ? &draft.channel
                         : EnterGroup(draft.channel, lower == "orderer" ? kOrdererGroup : kApplicationGroup);
  if (!group) return std::unexpected(group.error());
  auto capabilities = ValueOf<::common::Capabilities>(**group, kCapabilitiesValue);
  (*capabilities.mutable_capabilities())[name];
  PutValue(**group, kCapabilitiesValue, capabilities);
  return lower == "channel" && name == "V3_0" ? MoveGlobalAddresses(draft) : Result<void>();
}

}  // namespace grapevine::tools::reconfig
