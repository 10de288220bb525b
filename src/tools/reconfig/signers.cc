#include "reconfig/signers.h"

#include <algorithm>
#include <map>
#include <utility>

#include "msp/config_values.h"
#include "msp/serialized_identity.h"
#include "reconfig/config_parts.h"

namespace grapevine::tools::reconfig {

using ::common::MSPPrincipal;
using ::common::MSPRole;

namespace {

bool CanSatisfyAll(const HasSigner& has_signer, const ordering::ChannelRules& rules,
                   const std::set<std::string>& policies) {
  return std::ranges::all_of(
      policies, [&](const std::string& path) { return CanSatisfyWith(has_signer, rules.tree.channel_group(), path); });
}

bool DefinesRole(const ::msp::FabricMSPConfig& definition, msp::MspVersion version, MSPRole::MSPRoleType role) {
  const ::msp::FabricNodeOUs& units = definition.fabric_node_ous();
  const bool has_old_roles = units.enable() && version >= msp::MspVersion::kV1_1;
  const bool has_new_roles = units.enable() && version >= msp::MspVersion::kV1_4_3;
  switch (role) {
    case MSPRole::ADMIN:
      return has_new_roles && units.has_admin_ou_identifier();
    case MSPRole::CLIENT:
      return has_old_roles && units.has_client_ou_identifier();
    case MSPRole::PEER:
      return has_old_roles && units.has_peer_ou_identifier();
    case MSPRole::ORDERER:
      return has_new_roles && units.has_orderer_ou_identifier();
    default:
      return role == MSPRole::MEMBER;
  }
}

}  // namespace

std::vector<msp::IdentityPtr> ListSigners(const msp::ChannelConfig& config,
                                          const ::common::ConfigUpdateEnvelope& envelope) {
  std::vector<msp::SignedData> signatures;
  for (const ::common::ConfigSignature& signature : envelope.signatures()) {
    ::common::SignatureHeader header;
    if (!header.ParseFromString(signature.signature_header())) continue;
    signatures.push_back({.data = base::Bytes(signature.signature_header() + envelope.config_update()),
                          .identity = base::Bytes(header.creator()),
                          .signature = base::Bytes(signature.signature())});
  }
  std::vector<msp::IdentityPtr> signers = msp::AcceptedSigners(config.msp_manager(), signatures);
  std::erase_if(signers, [](const msp::IdentityPtr& signer) { return !signer->validation(); });
  return signers;
}

std::string NameOf(const msp::Identity& signer) {
  return fmt::format("{} of {}", signer.is_anonymous() ? "an anonymous member" : signer.certificate()->common_name(),
                     signer.msp_id());
}

msp::IdentityPtr FindMember(const msp::ChannelConfig& config, const std::string& identity) {
  const auto member = config.msp_manager().Deserialize(identity);
  return member && (*member)->validation() ? *member : nullptr;
}

bool IsAdministrator(const msp::ChannelConfig& config, const msp::Identity& member) {
  MSPRole role;
  role.set_msp_identifier(member.msp_id());
  role.set_role(MSPRole::ADMIN);
  MSPPrincipal principal;
  principal.set_principal(role.SerializeAsString());
  return config.msp_manager().CheckPrincipal(member, principal).has_value();
}

bool CountsFor(const ordering::ChannelRules& rules, const msp::Identity& member,
               const std::vector<msp::MissingSignatures>& missing) {
  bool counts = false;
  const auto note = [&](const MSPPrincipal& principal) {
    counts = counts || rules.config->msp_manager().CheckPrincipal(member, principal);
    return false;
  };
  for (const msp::MissingSignatures& element : missing)
    CanSatisfyWith(note, rules.tree.channel_group(), element.policy);
  return counts;
}

FurtherSigners FindFurtherSigners(const ordering::ChannelRules& rules, const std::vector<msp::IdentityPtr>& signers,
                                  const std::vector<msp::MissingSignatures>& missing) {
  std::set<std::string> policies;
  for (const msp::MissingSignatures& element : missing) policies.insert(element.policy);
  std::set<std::string> named;
  const auto note = [&](const MSPPrincipal& principal) {
    if (rules.config->msp_manager().Find(MspIdOfPrincipal(principal)) != nullptr)
      named.insert(MspIdOfPrincipal(principal));
    return true;
  };
  if (!CanSatisfyAll(note, rules, policies)) return {};
  const auto suffices = [&](const std::set<std::string>& further) {
    const auto has_signer = [&](const MSPPrincipal& principal) {
      const std::string msp_id = MspIdOfPrincipal(principal);
      return further.contains(msp_id) || std::ranges::any_of(signers, [&](const msp::IdentityPtr& signer) {
               return signer->msp_id() == msp_id && rules.config->msp_manager().CheckPrincipal(*signer, principal);
             });
    };
    return CanSatisfyAll(has_signer, rules, policies);
  };
  // Here a policy asks for several signers with one role, and has too few of them.
  if (suffices({})) return {.sufficient = named, .alternatives = {}};
  FurtherSigners found{.sufficient = named, .alternatives = {}};
  for (auto last = named.rbegin(); last != named.rend(); ++last) {
    found.sufficient.erase(*last);
    if (!suffices(found.sufficient)) found.sufficient.insert(*last);
  }
  for (const std::string& other : named) {
    const auto is_replaceable = [&](const std::string& replaced) {
      std::set<std::string> changed = found.sufficient;
      changed.erase(replaced);
      changed.insert(other);
      return suffices(changed);
    };
    if (!found.sufficient.contains(other) && std::ranges::any_of(found.sufficient, is_replaceable))
      found.alternatives.insert(other);
  }
  return found;
}

PossibleSigners::PossibleSigners(const ordering::ChannelRules& rules)
    : rules_(rules), msps_(ListMsps(rules.tree.channel_group())) {
  for (const auto& [msp_id, definition] : msps_) {
    std::set<std::string> seen;
    for (const std::string& pem : definition.admins()) {
      const msp::IdentityPtr admin = FindMember(*rules.config, msp::SerializeIdentity(msp_id, pem));
      if (admin == nullptr || !seen.insert(admin->identifier()).second) continue;
      listed_.emplace_back([&rules, admin](const MSPPrincipal& principal) {
        return rules.config->msp_manager().CheckPrincipal(*admin, principal).has_value();
      });
    }
  }
}

bool PossibleSigners::CanIssue(const MSPPrincipal& principal) const {
  const auto kind = principal.principal_classification();
  if (kind == MSPPrincipal::IDENTITY) return FindMember(*rules_.config, principal.principal()) != nullptr;
  if (kind != MSPPrincipal::ROLE && kind != MSPPrincipal::ORGANIZATION_UNIT) return true;
  const msp::Msp* owner = rules_.config->msp_manager().Find(MspIdOfPrincipal(principal));
  MSPRole role;
  if (owner == nullptr || owner->is_idemix() || kind != MSPPrincipal::ROLE) return owner != nullptr;
  const auto definition = msps_.find(owner->id());
  return definition == msps_.end() || (role.ParseFromString(principal.principal()) &&
                                       DefinesRole(definition->second, owner->version(), role.role()));
}

bool PossibleSigners::IsListed(const MSPPrincipal& principal) const {
  return std::ranges::any_of(listed_, [&](const HasSigner& fits) { return fits(principal); });
}

bool PossibleSigners::Has(const MSPPrincipal& principal) const { return CanIssue(principal) || IsListed(principal); }

bool PossibleSigners::CanSatisfy(const std::string& path) const {
  const auto can_issue = [this](const MSPPrincipal& principal) { return CanIssue(principal); };
  return CanSatisfyWith(can_issue, rules_.tree.channel_group(), path, listed_);
}

std::map<std::string, std::set<std::string>> PossibleSigners::ListEntitled(const std::string& path) const {
  std::map<std::string, std::set<std::string>> entitled;
  const auto add = [&](const std::string& msp_id, MSPRole::MSPRoleType held, const char* name) {
    const auto fits = [&](const MSPPrincipal& principal) {
      if (MspIdOfPrincipal(principal) != msp_id) return false;
      if (held == MSPRole::ADMIN && IsListed(principal)) return true;
      MSPRole role;
      return principal.principal_classification() == MSPPrincipal::ROLE &&
             role.ParseFromString(principal.principal()) && (role.role() == MSPRole::MEMBER || role.role() == held) &&
             CanIssue(principal);
    };
    if (CanSatisfyAlone(fits, rules_.tree.channel_group(), path)) entitled[msp_id].insert(name);
  };
  for (const std::string section : {kApplicationGroup, kOrdererGroup}) {
    for (const auto& entry : ChildOf(rules_.tree.channel_group(), section).groups()) {
      const std::string msp_id = msp::MspIdOfGroup(entry.second);
      add(msp_id, MSPRole::ADMIN, kAdministrators);
      add(msp_id, MSPRole::CLIENT, "clients");
      if (section == kApplicationGroup) add(msp_id, MSPRole::PEER, "peers");
      if (section == kOrdererGroup) add(msp_id, MSPRole::ORDERER, kOrderers);
    }
  }
  return entitled;
}

}  // namespace grapevine::tools::reconfig
