// Setting an MSP up from its configuration.
#include <openssl/evp.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/error_cause.h"
#include "crypto/ml_dsa.h"
#include "msp/msp.h"
#include "msp/msp_config.pb.h"
#include "msp/msp_state.h"
#include "msp/tls_authorities.h"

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
  Setup(const ::msp::FabricMSPConfig& config, MspVersion version, GoRelease release, Msp::State& state)
      : config_(config), state_(state) {
    state_.id = config.name();
    state_.version = version;
    state_.release = release;
  }

  Result<void> Run() {
    using Step = Result<void> (Setup::*)();
    for (const Step step :
         {&Setup::ReadHashes, &Setup::ReadAuthorities, &Setup::ReadRevocationLists, &Setup::CheckAuthorities,
          &Setup::ReadOrganizationalUnits, &Setup::ReadNodeOus, &Setup::ReadAdministrators}) {
      GRAPEVINE_TRY((this->*step)());
    }
    return {};
  }

 private:
  // Parsing takes most of the time, and a configuration often has one root in six places.
  Result<CertificatePtr> Parse(const std::string& pem) {
    if (const auto known = parsed_.find(pem); known != parsed_.end()) return known->second;
    auto certificate = Certificate::FromPem(pem, state_.release);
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
      auto list = RevocationList::Parse(config_.revocation_list(i), state_.release);
      if (!list) return base::Wrap(list.error(), "revocation_list[{}]", i);
      state_.revocation_lists.push_back(std::move(*list));
    }
    return {};
  }

  // Remembers who has signed a configured certificate, if OpenSSL cannot verify that and only one answer is possible.
  void NoteSigner(const std::vector<FoundChain>& chains) {
    if (chains.size() != 1 || chains.front().unverified.empty()) return;
    const CertificateChain& chain = chains.front().certificates;
    if (state_.CheckRevocation(chain)) state_.known_signers.emplace(chain[0]->der(), chain[1]->public_key().spki_der());
  }

  Result<void> CheckAuthorities() {
    for (const CertificatePtr& root : state_.roots) {
      const auto good = state_.CheckAuthority(*root, state_.ChainsOf(root));
      if (!good) return base::Wrap(good.error(), "root_certs");
    }
    for (const CertificatePtr& intermediate : state_.intermediates) {
      const auto chains = state_.ChainsOf(intermediate);
      const auto good = state_.CheckAuthority(*intermediate, chains);
      if (!good) return base::Wrap(good.error(), "intermediate_certs");
      NoteSigner(*chains);
      if (chains->size() > 1) continue;  // No identity below it is certainly valid.
      const CertificateChain& chain = chains->front().certificates;
      for (std::size_t i = 1; i < chain.size(); ++i) state_.internal_authorities.insert(chain[i]->der());
    }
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
      auto certificate = Certificate::FromPem(config_.admins(i), state_.release);
      if (!certificate) return base::Wrap(certificate.error(), "admins[{}]", i);
      if (const auto chains = state_.ChainsOf(*certificate)) NoteSigner(*chains);
      auto identity = state_.MakeIdentity(*certificate);
      if (!identity) return base::Wrap(identity.error(), "admins[{}]", i);
      const std::vector<IdentityPtr>& forms = (*identity)->possible_forms();
      if (auto good = CheckAdministrator(forms.empty() ? **identity : *forms.front()); !good)
        return base::Wrap(good.error(), "admins[{}]", i);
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

void NoteMlDsaKeys(Msp::State& state) {
  if (crypto::HasMlDsa()) return;
  const auto note = [&](const char* role, const Certificate& certificate, const char* consequence) {
    if (certificate.ml_dsa_key() == nullptr) return;
    state.troubles.push_back(fmt::format("the {} '{}' has an ML-DSA key, which this program's OpenSSL lacks, so {}; {}",
                                         role, certificate.subject_text(), consequence, crypto::kMlDsaRemedy));
  };
  for (const auto* const authorities : {&state.roots, &state.intermediates}) {
    for (const CertificatePtr& authority : *authorities) {
      note("CA", *authority,
           state.internal_authorities.contains(authority->der())
               ? "the peer relies on the configuration for its signatures on other CAs"
               : "the peer refuses its members, and stops validating where the signature of one would decide");
    }
  }
  for (const CertificatePtr& administrator : state.administrators) {
    note("administrator", *administrator, "the peer refuses it, and stops validating where its signature would decide");
  }
}

// Fabric 3 demands an ECDSA key of a listed administrator, unless node OUs make it ask only for the OU.
void NoteRsaAdministrators(Msp::State& state) {
  if (state.node_ous_enabled && state.version >= MspVersion::kV1_4_3) return;
  for (const CertificatePtr& administrator : state.administrators) {
    if (!administrator->has_rsa_key()) continue;
    state.troubles.push_back(
        fmt::format("only Fabric 2 loads the administrator '{}', whose RSA key signs nothing. Remove it before you "
                    "upgrade to Fabric 3",
                    administrator->subject_text()));
  }
}

// Tries the releases in turn, the newest first.
Result<std::unique_ptr<Msp::State>> SetUpAsNewestThatLoads(const ::msp::FabricMSPConfig& config, MspVersion version) {
  Result<void> newest;
  for (const FabricBuild& build : kFabricBuilds) {
    auto state = std::make_unique<Msp::State>();
    const Result<void> done = Setup(config, version, build.go, *state).Run();
    if (build.go == kNewestGo) newest = done;
    if (!done) continue;
    if (!newest) {
      state->NoteRefusalOfNewest(
          newest.error(),
          fmt::format("only Fabric's releases up to {} load this definition, so their rules apply to its certificates",
                      build.fabric));
    }
    return state;
  }
  return std::unexpected(newest.error());
}

}  // namespace

Result<std::shared_ptr<const Msp>> Msp::Create(const ::msp::FabricMSPConfig& config, MspVersion version) {
  if (config.name().empty()) return Fail(ErrorCode::kInvalid, "MSP configuration: name is empty; expected the MSP id");
  auto state = SetUpAsNewestThatLoads(config, version);
  if (!state) return base::Wrap(state.error(), "MSP {}", config.name());
  NoteMlDsaKeys(**state);
  NoteRsaAdministrators(**state);
  ReadTlsAuthorities(config, **state);
  return std::shared_ptr<const Msp>(new Msp(std::move(*state)));
}

}  // namespace grapevine::msp
