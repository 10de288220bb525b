#include "reconfig/organization_edits.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <functional>
#include <utility>

#include "base/ascii.h"
#include "msp/certificate_bundle.h"
#include "msp/config_values.h"
#include "msp/msp_definition.h"
#include "msp/pem.h"
#include "msp/revocation_list.h"

namespace grapevine::tools::reconfig {

using base::ErrorCode;
using base::Fail;
using base::Result;
using ::msp::FabricMSPConfig;

namespace {

using PemList = google::protobuf::RepeatedPtrField<std::string>;

Result<void> EditMsp(Draft& draft, const std::string& msp_id,
                     const std::function<Result<void>(FabricMSPConfig&)>& edit) {
  auto msps = ListMsps(draft.channel);
  const auto found = msps.find(msp_id);
  if (found == msps.end()) return Fail(ErrorCode::kInvalid, "the channel has no X.509 organisation {}", msp_id);
  GRAPEVINE_TRY(edit(found->second));
  for (const char* section : {kApplicationGroup, kOrdererGroup}) {
    for (ConfigGroup* group : FindOrganizations(draft.channel, section, msp_id)) PutMsp(*group, found->second);
  }
  return {};
}

// The signature is left out, because tools change it to its form with a low S.
bool IsCertificate(const std::string& pem, const msp::Certificate& certificate) {
  const auto parsed = msp::Certificate::FromPem(pem);
  return parsed && (*parsed)->tbs() == certificate.tbs();
}

template <typename List, typename Predicate>
bool EraseFrom(List& list, const Predicate& is_erased) {
  const int size = list.size();
  list.erase(std::remove_if(list.begin(), list.end(), is_erased), list.end());
  return list.size() != size;
}

std::vector<::msp::FabricOUIdentifier*> ListNodeOus(FabricMSPConfig& definition) {
  std::vector<::msp::FabricOUIdentifier*> units;
  if (!definition.has_fabric_node_ous()) return units;
  ::msp::FabricNodeOUs& roles = *definition.mutable_fabric_node_ous();
  if (roles.has_client_ou_identifier()) units.push_back(roles.mutable_client_ou_identifier());
  if (roles.has_peer_ou_identifier()) units.push_back(roles.mutable_peer_ou_identifier());
  if (roles.has_admin_ou_identifier()) units.push_back(roles.mutable_admin_ou_identifier());
  if (roles.has_orderer_ou_identifier()) units.push_back(roles.mutable_orderer_ou_identifier());
  return units;
}

// Frees the Node OUs that are pinned to `authority`, or all if it is null.
void UnpinNodeOus(Draft& draft, FabricMSPConfig& definition, const msp::Certificate* authority) {
  std::vector<std::string> names;
  for (::msp::FabricOUIdentifier* unit : ListNodeOus(definition)) {
    if (unit->certificate().empty() || (authority != nullptr && !IsCertificate(unit->certificate(), *authority)))
      continue;
    unit->clear_certificate();
    names.push_back(unit->organizational_unit_identifier());
  }
  if (names.empty()) return;
  draft.notes.push_back(
      fmt::format("the Node OUs {} are no longer pinned to one CA: every CA of {} can issue these roles",
                  fmt::join(names, ", "), definition.name()));
}

void AddIdentityAuthority(Draft& draft, FabricMSPConfig& definition, const msp::Certificate& authority) {
  UnpinNodeOus(draft, definition, nullptr);
  // An MSP with a list of OUs accepts only members that have one of them, from the CA that is named with it.
  std::set<std::string> names;
  for (const auto& unit : definition.organizational_unit_identifiers())
    names.insert(unit.organizational_unit_identifier());
  for (const std::string& name : names) {
    ::msp::FabricOUIdentifier& unit = *definition.add_organizational_unit_identifiers();
    unit.set_organizational_unit_identifier(name);
    unit.set_certificate(PemOf(authority));
  }
}

// Fabric refuses an MSP whose OUs or administrators refer to a CA that it lacks.
void ForgetIdentityAuthority(Draft& draft, FabricMSPConfig& definition, const msp::Certificate& authority) {
  UnpinNodeOus(draft, definition, &authority);
  auto units = definition.organizational_unit_identifiers();
  EraseFrom(units, [&](const auto& unit) { return IsCertificate(unit.certificate(), authority); });
  // An empty list would admit every OU.
  if (!units.empty()) *definition.mutable_organizational_unit_identifiers() = std::move(units);
  // A renewed CA has the key of the old one, and so its certificates stay valid.
  for (const msp::CertificatePtr& other : ListAuthorities(definition, false)) {
    if (SubjectAndKeyOf(*other) == SubjectAndKeyOf(authority)) return;
  }
  EraseFrom(*definition.mutable_admins(), [&](const std::string& pem) {
    const auto admin = msp::Certificate::FromPem(pem);
    return admin && (*admin)->CheckSignatureFrom(authority);
  });
}

// An MSP ignores a list unless the issuer of the revoked certificates has signed it, and names its own key in it.
bool IsListOf(const FabricMSPConfig& definition, const msp::RevocationList& list) {
  const auto has_signed = [&](const std::string& pem) {
    const auto authority = msp::Certificate::FromPem(pem);
    return authority && list.authority_key_identifier() == (*authority)->subject_key_identifier() &&
           list.CheckSignatureFrom(**authority);
  };
  return std::ranges::any_of(definition.root_certs(), has_signed) ||
         std::ranges::any_of(definition.intermediate_certs(), has_signed);
}

void AddListIfNew(FabricMSPConfig& definition, const std::string& bytes, const msp::RevocationList& list) {
  std::set<std::string> serials = list.serials();
  for (const std::string& present : definition.revocation_list()) {
    const auto known = msp::RevocationList::Parse(present);
    if (!known || known->authority_key_identifier() != list.authority_key_identifier() || !IsListOf(definition, *known))
      continue;
    std::erase_if(serials, [&](const std::string& serial) { return known->Lists(serial); });
  }
  if (!serials.empty()) definition.add_revocation_list(bytes);
}

// Gives each certificate of the TLS entries an entry of its own. A text without any stays, to be reported.
void SplitTlsBundles(FabricMSPConfig& definition) {
  std::set<std::string> seen;
  for (PemList* list : {definition.mutable_tls_root_certs(), definition.mutable_tls_intermediate_certs()}) {
    for (const std::string& pem : std::exchange(*list, PemList())) {
      const std::vector<msp::CertificatePtr> bundle = msp::ReadBundle(pem);
      if (bundle.empty()) list->Add(std::string(pem));
      for (const msp::CertificatePtr& one : bundle) {
        if (seen.insert(one->der()).second) list->Add(PemOf(*one));
      }
    }
  }
}

// The other certificates of its entry stay.
bool EraseTlsAuthority(FabricMSPConfig& definition, const msp::Certificate& authority) {
  bool has_erased = false;
  for (PemList* list : {definition.mutable_tls_root_certs(), definition.mutable_tls_intermediate_certs()}) {
    for (std::string& pem : *list) {
      std::vector<msp::CertificatePtr> bundle = msp::ReadBundle(pem);
      if (std::erase_if(bundle, [&](const msp::CertificatePtr& one) { return one->tbs() == authority.tbs(); }) == 0)
        continue;
      has_erased = true;
      pem.clear();
      for (const msp::CertificatePtr& one : bundle) pem += PemOf(*one);
    }
    EraseFrom(*list, [](const std::string& pem) { return pem.empty(); });
  }
  return has_erased;
}

bool HasAuthorityNamedLike(const FabricMSPConfig& definition, const msp::Certificate& authority, bool for_tls) {
  return std::ranges::any_of(ListAuthorities(definition, for_tls),
                             [&](const msp::CertificatePtr& one) { return one->subject() == authority.subject(); });
}

// Returns "org3" for "Org3MSP" and for "Org3".
std::string StemOfMspId(const std::string& msp_id) {
  std::string stem = base::ToLower(msp_id);
  if (stem.ends_with("msp")) stem.resize(stem.rfind("msp"));
  return stem;
}

}  // namespace

Result<void> KeepPublicParts(FabricMSPConfig& definition) {
  definition.clear_signing_identity();
  SplitTlsBundles(definition);
  std::vector<std::string*> texts;
  for (PemList* list :
       {definition.mutable_root_certs(), definition.mutable_intermediate_certs(), definition.mutable_admins(),
        definition.mutable_tls_root_certs(), definition.mutable_tls_intermediate_certs()}) {
    for (std::string& pem : *list) texts.push_back(&pem);
  }
  for (auto& unit : *definition.mutable_organizational_unit_identifiers()) texts.push_back(unit.mutable_certificate());
  for (::msp::FabricOUIdentifier* unit : ListNodeOus(definition)) {
    if (!unit->certificate().empty()) texts.push_back(unit->mutable_certificate());
  }
  for (std::string* pem : texts) {
    const auto certificate = msp::Certificate::FromPem(*pem);
    if (!certificate) return base::Wrap(certificate.error(), "a certificate of {}", definition.name());
    *pem = PemOf(**certificate);
  }
  for (std::string& list : *definition.mutable_revocation_list()) {
    const auto block = msp::DecodePem(list);
    list = msp::EncodePem("X509 CRL", block ? block->content : list);
  }
  return {};
}

Result<FabricMSPConfig> ReadPublicMsp(Draft& draft, const msp::MspFolder& folder, const std::string& msp_id) {
  const auto loaded = msp::LoadMsp(folder, msp_id, msp::MspVersion::kV3_0);
  auto definition = loaded ? msp::ReadMspDefinition(folder, msp_id) : std::unexpected(loaded.error());
  if (!definition) return definition;
  draft.notes.insert(draft.notes.end(), loaded->warnings.begin(), loaded->warnings.end());
  definition->mutable_crypto_config()->set_signature_hash_family("SHA2");
  definition->mutable_crypto_config()->set_identity_identifier_hash_function("SHA256");
  GRAPEVINE_TRY(KeepPublicParts(*definition));
  return definition;
}

Result<ConfigGroup> MakeOrganization(const FabricMSPConfig& definition, bool is_orderer) {
  ConfigGroup group;
  group.set_mod_policy(kAdminsPolicy);
  PutMsp(group, definition);
  auto rules = DefaultOrganizationRules(definition.name(), !is_orderer && definition.fabric_node_ous().enable());
  if (is_orderer) rules.erase("Endorsement");
  for (const auto& [name, rule] : rules) {
    auto policy = ParseSignatureRule(rule);
    if (!policy) return base::Wrap(policy.error(), "'{}' cannot be the MSP id in a policy", definition.name());
    PutPolicy(group, name, std::move(*policy));
  }
  return group;
}

Result<void> AddOrganization(Draft& draft, const char* section, ConfigGroup organization) {
  const FabricMSPConfig definition = MspOf(organization);
  const std::string& msp_id = definition.name();
  if (!draft.channel.groups().contains(section))
    return Fail(ErrorCode::kInvalid, "the channel has no group {}", section);
  if (const auto msps = ListMsps(draft.channel); msps.contains(msp_id)) {
    // All groups with one MSP id must have the same definition, which may have got revocation lists since.
    FabricMSPConfig present = msps.at(msp_id);
    PutMsp(organization, present);
    GRAPEVINE_TRY(KeepPublicParts(present));
    *present.mutable_revocation_list() = definition.revocation_list();
    *present.mutable_crypto_config() = definition.crypto_config();
    if (testnet::Encode(present) != testnet::Encode(definition)) {
      return Fail(ErrorCode::kInvalid,
                  "the channel has {} with another MSP; its administrator replaces that with `grapevine channel change "
                  "msp FOLDER`",
                  msp_id);
    }
    if (!FindOrganizations(draft.channel, section, msp_id).empty()) return {};
  }
  std::string name = msp_id;
  std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '.'; }, '-');
  auto& groups = *draft.channel.mutable_groups()->at(section).mutable_groups();
  if (groups.contains(name))
    return Fail(ErrorCode::kInvalid, "/Channel/{}/{} is another organisation's group", section, name);
  groups[name] = std::move(organization);
  return {};
}

Result<void> RemoveOrganization(Draft& draft, const char* section, const std::string& msp_id) {
  std::set<std::string> others;
  std::vector<std::string> removed;
  for (const auto& entry : ChildOf(draft.channel, section).groups()) {
    const std::string id = msp::MspIdOfGroup(entry.second);
    if (id == msp_id) {
      removed.push_back(entry.first);
    } else if (entry.first == msp_id) {
      return Fail(ErrorCode::kInvalid, "{} is the name of a group; its MSP id is {}", msp_id, id);
    }
    others.insert(id);
  }
  for (const std::string& name : removed) draft.channel.mutable_groups()->at(section).mutable_groups()->erase(name);
  if (!removed.empty()) return {};
  if (!FindOrganizations(draft.channel, kOrdererGroup, msp_id).empty())
    return Fail(ErrorCode::kInvalid, "{} is only in the ordering service; --ordering removes it from there", msp_id);
  if (const auto near = std::ranges::find(others, StemOfMspId(msp_id), StemOfMspId); near != others.end())
    return Fail(ErrorCode::kInvalid, "/Channel/{} has no {}; did you mean {}?", section, msp_id, *near);
  draft.notes.push_back(fmt::format("/Channel/{} has no {}, but {}", section, msp_id, fmt::join(others, ", ")));
  draft.lacks_target = true;
  return {};
}

Result<void> AddRevocationLists(Draft& draft, const std::string& msp_id, const std::string& file) {
  GRAPEVINE_ASSIGN(const auto& lists, msp::SplitRevocationLists(file));
  return EditMsp(draft, msp_id, [&](FabricMSPConfig& definition) -> Result<void> {
    for (const std::string& der : lists) {
      const auto list = msp::RevocationList::Parse(der);
      if (!list || !IsListOf(definition, *list))
        return Fail(ErrorCode::kInvalid, "no CA of {} has signed the list, so it would revoke nothing", msp_id);
      if (list->serials().empty()) draft.notes.emplace_back("the list has no revoked certificate");
      AddListIfNew(definition, msp::EncodePem("X509 CRL", der), *list);
    }
    return {};
  });
}

Result<void> AddAuthorities(Draft& draft, const std::string& msp_id, const std::string& file, bool for_tls) {
  GRAPEVINE_ASSIGN(const auto& authorities, ReadCertificates(file));
  return EditMsp(draft, msp_id, [&](FabricMSPConfig& definition) -> Result<void> {
    for (const msp::CertificatePtr& authority : authorities) {
      if (!authority->is_ca()) return Fail(ErrorCode::kInvalid, "'{}' is not a CA", authority->subject_text());
      const bool is_root = authority->CheckSignatureFrom(*authority).has_value();
      PemList& roots = for_tls ? *definition.mutable_tls_root_certs() : *definition.mutable_root_certs();
      PemList& others =
          for_tls ? *definition.mutable_tls_intermediate_certs() : *definition.mutable_intermediate_certs();
      PemList& list = is_root ? roots : others;
      if (std::ranges::any_of(list, [&](const std::string& pem) { return IsCertificate(pem, *authority); })) continue;
      list.Add(PemOf(*authority));
      if (!for_tls) AddIdentityAuthority(draft, definition, *authority);
    }
    return {};
  });
}

Result<void> RemoveAuthorities(Draft& draft, const std::string& msp_id, const std::string& file, bool only_for_tls) {
  GRAPEVINE_ASSIGN(const auto& authorities, ReadCertificates(file));
  return EditMsp(draft, msp_id, [&](FabricMSPConfig& definition) -> Result<void> {
    for (const msp::CertificatePtr& authority : authorities) {
      if (!authority->is_ca()) return Fail(ErrorCode::kInvalid, "'{}' is not a CA", authority->subject_text());
      const auto is_it = [&](const std::string& pem) { return IsCertificate(pem, *authority); };
      const bool was_for_tls = EraseTlsAuthority(definition, *authority);
      const bool was_root = !only_for_tls && EraseFrom(*definition.mutable_root_certs(), is_it);
      const bool was_intermediate = !only_for_tls && EraseFrom(*definition.mutable_intermediate_certs(), is_it);
      if (was_root || was_intermediate) ForgetIdentityAuthority(draft, definition, *authority);
      if (was_for_tls || was_root || was_intermediate) continue;
      if (HasAuthorityNamedLike(definition, *authority, true) ||
          (!only_for_tls && HasAuthorityNamedLike(definition, *authority, false))) {
        return Fail(ErrorCode::kInvalid,
                    "{} does not have this certificate, but another with the subject '{}'; `grapevine channel config "
                    "--json` prints that one",
                    msp_id, authority->subject_text());
      }
      draft.notes.push_back(fmt::format("{} has no such CA: '{}'", msp_id, authority->subject_text()));
      draft.lacks_target = true;
    }
    return {};
  });
}

Result<void> ReplaceMsp(Draft& draft, FabricMSPConfig definition) {
  return EditMsp(draft, definition.name(), [&](FabricMSPConfig& present) -> Result<void> {
    const PemList lists = std::exchange(*definition.mutable_revocation_list(), present.revocation_list());
    for (const std::string& bytes : lists) {
      if (const auto list = msp::RevocationList::Parse(bytes); list && IsListOf(definition, *list))
        AddListIfNew(definition, bytes, *list);
    }
    definition.clear_crypto_config();
    if (present.has_crypto_config()) *definition.mutable_crypto_config() = present.crypto_config();
    present = definition;
    return {};
  });
}

}  // namespace grapevine::tools::reconfig
