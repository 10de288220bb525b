// Setting an MSP up from its configuration.
#include <openssl/evp.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/error_cause.h"
#include "msp/certificate_bundle.h"
#include "msp/msp.h"
#include "msp/msp_config.pb.h"
#include "msp/msp_state.h"
#include "msp/pem.h"

namespace grapevine::msp {
namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;

bool Contains(const std::vector<CertificatePtr>& certificates, const Certificate& wanted) {
  return std::ranges::any_of(certificates, [&](const CertificatePtr& it) { return it->der() == wanted.der(); });
}

class Setup {
 public:
  Setup(const ::msp::FabricMSPConfig& config, MspVersion version, Msp::State& state) : config_(config), state_(state) {
    state_.id = config.name();
    state_.version = version;
  }

  Result<void> Run() {
    using Step = Result<void> (Setup::*)();
    for (const Step step : {&Setup::ReadHashes, &Setup::ReadAuthorities, &Setup::ReadRevocationLists,
                            &Setup::CheckAuthorities, &Setup::ReadTlsAuthorities, &Setup::ReadOrganizationalUnits,
                            &Setup::ReadNodeOus, &Setup::ReadAdministrators}) {
      GRAPEVINE_TRY((this->*step)());
    }
    return {};
  }

 private:
  // Parsing takes most of the time, and a configuration often has one root in six places.
  Result<CertificatePtr> Parse(const std::string& pem) {
    if (const auto known = parsed_.find(pem); known != parsed_.end()) return known->second;
    auto certificate = Certificate::FromPem(pem);
    if (certificate) parsed_.emplace(pem, *certificate);
    return certificate;
  }

  // Returns the certificates of a repeated field, each once.
  template <typename Field>
  Result<std::vector<CertificatePtr>> ParseCertificates(const Field& field, const char* name) {
    std::vector<CertificatePtr> certificates;
    for (int i = 0; i < field.size(); ++i) {
      auto certificate = Parse(field[i]);
      if (!certificate) return base::Wrap(certificate.error(), "{}[{}]", name, i);
      if (!Contains(certificates, **certificate)) certificates.push_back(std::move(*certificate));
    }
    return certificates;
  }

  Result<void> ReadHashes() {
    const ::msp::FabricCryptoConfig& crypto = config_.crypto_config();
    const std::string& family = crypto.signature_hash_family();
    if (family == "SHA3") {
      state_.message_hash = crypto::HashAlgorithm::kSha3_256;
    } else if (!family.empty() && family != "SHA2") {
      state_.unknown_hash_family = family;
    }
    const std::string& function = crypto.identity_identifier_hash_function();
    if (function.empty() || function == "SHA256") {
      state_.identifier_hash = EVP_sha256();
    } else if (function == "SHA384") {
      state_.identifier_hash = EVP_sha384();
    } else if (function == "SHA3_256") {
      state_.identifier_hash = EVP_sha3_256();
    } else if (function == "SHA3_384") {
      state_.identifier_hash = EVP_sha3_384();
    } else {
      return Fail(ErrorCode::kInvalid,
                  "crypto_config.identity_identifier_hash_function '{}': expected SHA256, SHA384, SHA3_256 or SHA3_384",
                  function);
    }
    return {};
  }

  // Loaded as they are first: sanitising one needs the chain, and so all others.
  Result<void> ReadAuthorities() {
    if (config_.root_certs().empty()) return Fail(ErrorCode::kInvalid, "root_certs is empty; expected at least one CA");
    GRAPEVINE_ASSIGN(auto&& roots, ParseCertificates(config_.root_certs(), "root_certs"));
    GRAPEVINE_ASSIGN(auto&& intermediates, ParseCertificates(config_.intermediate_certs(), "intermediate_certs"));
    state_.roots = std::move(roots);
    state_.intermediates = std::move(intermediates);
    GRAPEVINE_ASSIGN(auto&& sane_roots, SanitiseAll(state_.roots, "root_certs"));
    GRAPEVINE_ASSIGN(auto&& sane_intermediates, SanitiseAll(state_.intermediates, "intermediate_certs"));
    state_.roots = std::move(sane_roots);
    state_.intermediates = std::move(sane_intermediates);
    return {};
  }

  Result<std::vector<CertificatePtr>> SanitiseAll(const std::vector<CertificatePtr>& certificates,
                                                  const char* field) const {
    std::vector<CertificatePtr> sanitised;
    for (const CertificatePtr& certificate : certificates) {
      auto result = state_.Sanitise(certificate, state_.FindChain(certificate));
      if (!result) return base::Wrap(result.error(), "{}", field);
      if (!Contains(sanitised, **result)) sanitised.push_back(std::move(*result));
    }
    return sanitised;
  }

  Result<void> ReadRevocationLists() {
    for (int i = 0; i < config_.revocation_list_size(); ++i) {
      auto list = RevocationList::Parse(config_.revocation_list(i));
      if (!list) return base::Wrap(list.error(), "revocation_list[{}]", i);
      state_.revocation_lists.push_back(std::move(*list));
    }
    return {};
  }

  // A certificate authority in `field` with its chain.
  Result<void> CheckAuthority(const Certificate& authority, const Result<CertificateChain>& chain,
                              const char* field) const {
    if (!authority.is_ca()) {
      return Fail(ErrorCode::kInvalid,
                  "{}: '{}' is not a certificate authority; its basic constraints need the CA flag", field,
                  authority.subject_text());
    }
    if (!authority.subject_key_identifier()) {
      return Fail(ErrorCode::kInvalid, "{}: '{}' has no Subject Key Identifier; a certificate authority needs one",
                  field, authority.subject_text());
    }
    if (!chain) return base::Wrap(chain.error(), "{}", field);
    if (chain->size() == 1) return {};
    if (auto good = state_.CheckRevocation(*chain, state_.revocation_lists); !good) {
      return base::Wrap(good.error(), "{}", field);
    }
    return {};
  }

  Result<void> CheckAuthorities() {
    for (const CertificatePtr& root : state_.roots) {
      GRAPEVINE_TRY(CheckAuthority(*root, state_.FindChain(root), "root_certs"));
    }
    for (const CertificatePtr& intermediate : state_.intermediates) {
      const auto chain = state_.FindChain(intermediate);
      GRAPEVINE_TRY(CheckAuthority(*intermediate, chain, "intermediate_certs"));
      for (std::size_t i = 1; i < chain->size(); ++i) state_.internal_authorities.insert((*chain)[i]->der());
    }
    return {};
  }

  // Fabric checks only the first certificate of a TLS entry, but its connections trust all of them.
  template <typename Field>
  static void AddBundled(const Field& field, std::vector<CertificatePtr>& authorities) {
    for (const std::string& pem : field) {
      const auto first = DecodePem(pem);
      for (CertificatePtr& further : ReadBundle(first ? first->rest : base::ByteView())) {
        if (!Contains(authorities, *further)) authorities.push_back(std::move(further));
      }
    }
  }

  Result<void> ReadTlsAuthorities() {
    GRAPEVINE_ASSIGN(auto&& roots, ParseCertificates(config_.tls_root_certs(), "tls_root_certs"));
    GRAPEVINE_ASSIGN(auto&& intermediates,
                     ParseCertificates(config_.tls_intermediate_certs(), "tls_intermediate_certs"));
    const auto check = [&](const std::vector<CertificatePtr>& authorities, const char* field) -> Result<void> {
      for (const CertificatePtr& authority : authorities) {
        const auto chain = FindUniqueChain(authority, roots, intermediates);
        GRAPEVINE_TRY(CheckAuthority(*authority, chain, field));
      }
      return {};
    };
    GRAPEVINE_TRY(check(roots, "tls_root_certs"));
    GRAPEVINE_TRY(check(intermediates, "tls_intermediate_certs"));
    AddBundled(config_.tls_root_certs(), roots);
    AddBundled(config_.tls_intermediate_certs(), intermediates);
    state_.tls_roots = std::move(roots);
    state_.tls_intermediates = std::move(intermediates);
    return {};
  }

  // Identifies a certificate authority that the configuration names: a root by itself, an intermediate with all
  // certificates above it.
  Result<std::string> CertifiersIdentifier(const std::string& pem) {
    if (const auto known = certifiers_.find(pem); known != certifiers_.end()) return known->second;
    auto identifier = FindCertifiersIdentifier(pem);
    if (identifier) certifiers_.emplace(pem, *identifier);
    return identifier;
  }

  Result<std::string> FindCertifiersIdentifier(const std::string& pem) {
    GRAPEVINE_ASSIGN(auto&& certificate, Parse(pem));
    GRAPEVINE_ASSIGN(auto&& sanitised, state_.Sanitise(certificate, state_.FindChain(certificate)));
    if (Contains(state_.roots, *sanitised)) return state_.Identifier({&sanitised, 1});
    if (!Contains(state_.intermediates, *sanitised)) {
      return Fail(ErrorCode::kInvalid, "'{}' is neither in root_certs nor in intermediate_certs",
                  sanitised->subject_text());
    }
    if (state_.internal_authorities.contains(sanitised->der())) {
      return Fail(ErrorCode::kInvalid, "'{}' issues certificate authorities and may not issue identities",
                  sanitised->subject_text());
    }
    GRAPEVINE_ASSIGN(const auto& chain, state_.FindChain(sanitised));
    return state_.Identifier(chain);
  }

  Result<void> ReadOrganizationalUnits() {
    for (int i = 0; i < config_.organizational_unit_identifiers_size(); ++i) {
      const ::msp::FabricOUIdentifier& unit = config_.organizational_unit_identifiers(i);
      auto certifiers = CertifiersIdentifier(unit.certificate());
      if (!certifiers) return base::Wrap(certifiers.error(), "organizational_unit_identifiers[{}].certificate", i);
      state_.organizational_units.emplace(unit.organizational_unit_identifier(), std::move(*certifiers));
    }
    return {};
  }

  Result<NodeOu> ReadNodeOu(const ::msp::FabricOUIdentifier& unit, const char* name) {
    NodeOu node_ou{unit.organizational_unit_identifier(), std::nullopt};
    if (!unit.certificate().empty()) {
      auto certifiers = CertifiersIdentifier(unit.certificate());
      if (!certifiers) return base::Wrap(certifiers.error(), "fabric_node_ous.{}.certificate", name);
      node_ou.certifiers_identifier = std::move(*certifiers);
    }
    return node_ou;
  }

  Result<void> ReadNodeOus() {
    const ::msp::FabricNodeOUs& node_ous = config_.fabric_node_ous();
    if (!node_ous.enable() || state_.version < MspVersion::kV1_1) return {};
    struct Role {
      const char* name;
      bool is_present;
      const ::msp::FabricOUIdentifier& unit;
      std::optional<NodeOu>& target;
      MspVersion since;
    };
    const std::initializer_list<Role> roles = {
        {"client_ou_identifier", node_ous.has_client_ou_identifier(), node_ous.client_ou_identifier(), state_.client_ou,
         MspVersion::kV1_1},
        {"peer_ou_identifier", node_ous.has_peer_ou_identifier(), node_ous.peer_ou_identifier(), state_.peer_ou,
         MspVersion::kV1_1},
        {"admin_ou_identifier", node_ous.has_admin_ou_identifier(), node_ous.admin_ou_identifier(), state_.admin_ou,
         MspVersion::kV1_4_3},
        {"orderer_ou_identifier", node_ous.has_orderer_ou_identifier(), node_ous.orderer_ou_identifier(),
         state_.orderer_ou, MspVersion::kV1_4_3}};
    for (const Role& role : roles) {
      // A role counts as configured even if its name is empty.
      if (state_.version < role.since || !role.is_present) continue;
      GRAPEVINE_ASSIGN(role.target, ReadNodeOu(role.unit, role.name));
      state_.node_ous_enabled = true;
    }
    return {};
  }

  Result<void> ReadAdministrators() {
    for (int i = 0; i < config_.admins_size(); ++i) {
      auto certificate = Certificate::FromPem(config_.admins(i));
      if (!certificate) return base::Wrap(certificate.error(), "admins[{}]", i);
      auto identity = state_.MakeIdentity(*certificate);
      if (!identity) return base::Wrap(identity.error(), "admins[{}]", i);
      if (auto good = CheckAdministrator(**identity); !good) return base::Wrap(good.error(), "admins[{}]", i);
      state_.administrators.push_back((*identity)->certificate());
    }
    if (state_.version >= MspVersion::kV1_4_3 && state_.administrators.empty() &&
        !(state_.node_ous_enabled && state_.admin_ou)) {
      return WithCause(base::ErrorCause::kNoAdministrator,
                       Fail(ErrorCode::kInvalid,
                            "{}; list an administrator's certificate or set fabric_node_ous.admin_ou_identifier",
                            kNoAdministrators));
    }
    return {};
  }

  // Where OUs make administrators too, a listed one that was revoked meanwhile does not spoil the configuration.
  Result<void> CheckAdministrator(const Identity& identity) const {
    if (!state_.node_ous_enabled) return identity.validation();
    if (state_.version < MspVersion::kV1_4_3) return state_.CheckNodeRole(identity, state_.client_ou, "client");
    if (state_.CheckNodeOu(identity, state_.admin_ou, "admin")) return {};
    return state_.CheckNodeOu(identity, state_.client_ou, "client");
  }

  const ::msp::FabricMSPConfig& config_;
  Msp::State& state_;
  // The keys of both are PEM texts of `config_`.
  std::map<std::string_view, CertificatePtr> parsed_;
  std::map<std::string_view, std::string> certifiers_;
};

}  // namespace

Result<std::shared_ptr<const Msp>> Msp::Create(const ::msp::FabricMSPConfig& config, MspVersion version) {
  if (config.name().empty()) return Fail(ErrorCode::kInvalid, "MSP configuration: name is empty; expected the MSP id");
  auto state = std::make_unique<State>();
  if (auto done = Setup(config, version, *state).Run(); !done) {
    return base::Wrap(done.error(), "MSP {}", config.name());
  }
  return std::shared_ptr<const Msp>(new Msp(std::move(state)));
}

}  // namespace grapevine::msp
