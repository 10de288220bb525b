#include "client/policy_signers.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "msp/msp_principal.pb.h"

namespace grapevine::tools {

namespace {

// Every part of a rule takes the first unused signer that fits, as in Fabric. A part that fails gives its own back.
bool CanSatisfyRule(const HasSigner& has_signer, std::vector<HasSigner>& unused,
                    const common::SignaturePolicyEnvelope& policy, const common::SignaturePolicy& rule) {
  if (!rule.has_n_out_of()) {
    if (rule.signed_by() < 0 || rule.signed_by() >= policy.identities_size()) return false;
    const common::MSPPrincipal& principal = policy.identities(rule.signed_by());
    if (has_signer(principal)) return true;
    const auto found = std::ranges::find_if(unused, [&](const HasSigner& fits) { return fits(principal); });
    if (found == unused.end()) return false;
    unused.erase(found);
    return true;
  }
  int satisfied = 0;
  for (const common::SignaturePolicy& part : rule.n_out_of().rules()) {
    std::vector<HasSigner> rest = unused;
    if (!CanSatisfyRule(has_signer, rest, policy, part)) continue;
    unused = std::move(rest);
    ++satisfied;
  }
  return satisfied >= rule.n_out_of().n();
}

// `path` is relative to the group.
bool CanSatisfyInGroup(const HasSigner& has_signer, const std::vector<HasSigner>& individuals,
                       const common::ConfigGroup& group, const std::string& path) {
  if (const std::size_t slash = path.find('/'); slash != std::string::npos) {
    const auto child = group.groups().find(path.substr(0, slash));
    return child != group.groups().end() &&
           CanSatisfyInGroup(has_signer, individuals, child->second, path.substr(slash + 1));
  }
  const auto found = group.policies().find(path);
  if (found == group.policies().end()) return false;
  const common::Policy& policy = found->second.policy();
  if (policy.type() == common::Policy::SIGNATURE) {
    common::SignaturePolicyEnvelope signatures;
    std::vector<HasSigner> unused = individuals;
    return signatures.ParseFromString(policy.value()) &&
           CanSatisfyRule(has_signer, unused, signatures, signatures.rule());
  }
  common::ImplicitMetaPolicy meta;
  if (policy.type() != common::Policy::IMPLICIT_META || !meta.ParseFromString(policy.value())) return false;
  std::size_t satisfied = 0;
  for (const auto& [name, child] : group.groups()) {
    if (CanSatisfyInGroup(has_signer, individuals, child, meta.sub_policy())) ++satisfied;
  }
  // A group without children satisfies every rule.
  if (satisfied == group.groups().size()) return true;
  if (meta.rule() == common::ImplicitMetaPolicy::ANY) return satisfied > 0;
  return meta.rule() == common::ImplicitMetaPolicy::MAJORITY && 2 * satisfied > group.groups().size();
}

HasSigner AnyRoleOf(const std::set<std::string>& msp_ids) {
  return [&msp_ids](const common::MSPPrincipal& principal) { return msp_ids.contains(MspIdOfPrincipal(principal)); };
}

}  // namespace

// A role, an organisational unit and an identity all have the MSP id in their first field.
std::string MspIdOfPrincipal(const common::MSPPrincipal& principal) {
  common::MSPRole role;
  role.ParseFromString(principal.principal());
  return role.msp_identifier();
}

std::set<std::string> OrganizationsIn(const common::SignaturePolicyEnvelope& policy) {
  std::set<std::string> msp_ids;
  for (const common::MSPPrincipal& principal : policy.identities()) msp_ids.insert(MspIdOfPrincipal(principal));
  return msp_ids;
}

bool CanSatisfy(const std::set<std::string>& msp_ids, const common::SignaturePolicyEnvelope& policy) {
  std::vector<HasSigner> none;
  return CanSatisfyRule(AnyRoleOf(msp_ids), none, policy, policy.rule());
}

bool CanSatisfy(const std::set<std::string>& msp_ids, const common::ConfigGroup& channel, const std::string& path) {
  return CanSatisfyWith(AnyRoleOf(msp_ids), channel, path);
}

bool CanSatisfyWith(const HasSigner& has_signer, const common::ConfigGroup& channel, const std::string& path,
                    const std::vector<HasSigner>& individuals) {
  constexpr std::string_view kRoot = "/Channel/";
  return path.starts_with(kRoot) && CanSatisfyInGroup(has_signer, individuals, channel, path.substr(kRoot.size()));
}

bool CanSatisfyAlone(const HasSigner& individual, const common::ConfigGroup& channel, const std::string& path) {
  return CanSatisfyWith([](const common::MSPPrincipal&) { return false; }, channel, path, {individual});
}

}  // namespace grapevine::tools
