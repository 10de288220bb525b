#include "msp/msp.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "crypto/openssl_check.h"
#include "msp/idemix/member.h"
#include "msp/msp_state.h"
#include "msp/sanitize.h"

namespace grapevine::msp {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// A list that OpenSSL cannot verify is by the issuer of a certificate that it cannot verify either, so the doubt stays.
Result<void> UnlessUnverified(Result<void> revocation) {
  return revocation || revocation.error().code == ErrorCode::kUnavailable ? Result<void>() : std::move(revocation);
}

}  // namespace

Msp::Msp(std::unique_ptr<const State> state) : state_(std::move(state)) {}
Msp::~Msp() = default;

bool Msp::is_idemix() const { return state_->idemix_organization != nullptr; }
bool Msp::has_node_ous() const { return state_->node_ous_enabled; }
const std::vector<std::string>& Msp::troubles() const { return state_->troubles; }
Result<void> Msp::CheckLoadedByNewest() const {
  if (state_->verdict_of_newest) return {};
  return base::Wrap(state_->verdict_of_newest.error(), "MSP {}", state_->id);
}

const std::string& Msp::id() const { return state_->id; }
MspVersion Msp::version() const { return state_->version; }
const std::vector<CertificatePtr>& Msp::tls_roots() const { return state_->tls_roots; }
const std::vector<CertificatePtr>& Msp::tls_intermediates() const { return state_->tls_intermediates; }

Result<IdentityPtr> Msp::Deserialize(base::ByteView id_bytes) const {
  if (is_idemix()) {
    auto member = idemix::DeserializeMember(state_->id, state_->idemix_organization, id_bytes);
    return member ? member : base::Wrap(member.error(), "identity of Idemix MSP {}", state_->id);
  }
  auto certificate = Certificate::FromPem(id_bytes, state_->release);
  if (!certificate) return base::Wrap(certificate.error(), "identity of MSP {}", state_->id);
  // Fabric accepts a configuration with an unknown hash family, but then rejects every signature that needs a hash.
  if (!state_->unknown_hash_family.empty() &&
      (*certificate)->public_key().algorithm() != crypto::KeyAlgorithm::kEd25519) {
    return Fail(ErrorCode::kInvalid,
                "no signature of MSP {} verifies: crypto_config.signature_hash_family '{}': expected SHA2 or SHA3",
                state_->id, state_->unknown_hash_family);
  }
  auto identity = state_->MakeIdentity(*certificate);
  if (!identity) return base::Wrap(identity.error(), "identity of MSP {}", state_->id);
  // Fabric 2.5 does not support Ed25519 identities. Fabric 3 treats one as invalid before capability V3_0, unless it is
  // listed as an administrator, which 2.5 does not allow.
  const Certificate& sanitised = *(*identity)->certificate();
  if (sanitised.public_key().algorithm() == crypto::KeyAlgorithm::kEd25519 && !state_->IsAdministrator(sanitised)) {
    if (auto good = state_->CheckKey(sanitised); !good)
      return base::Wrap(good.error(), "identity of MSP {}", state_->id);
  }
  return identity;
}

std::string Msp::State::Identifier(std::span<const CertificatePtr> certificates) const {
  std::string content;
  for (const CertificatePtr& certificate : certificates) content += certificate->der();
  std::array<char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  crypto::Required(EVP_Digest(content.data(), content.size(), reinterpret_cast<unsigned char*>(digest.data()), &size,
                              identifier_hash, nullptr));
  return {digest.data(), size};
}

void Msp::State::NoteRefusalOfNewest(const base::Error& refusal, const std::string& consequence) {
  if (verdict_of_newest) verdict_of_newest = std::unexpected(refusal);
  troubles.push_back(
      fmt::format("{}. Correct what Fabric {} refuse: {}", consequence, kFabricBuilds.front().fabric, refusal.message));
}

Result<CertificateChain> Msp::State::FindChain(const CertificatePtr& certificate) const {
  GRAPEVINE_ASSIGN(auto&& chains, ChainsOf(certificate));
  return std::move(chains.front().certificates);
}

Result<void> Msp::State::CheckAuthority(const Certificate& authority,
                                        const Result<std::vector<FoundChain>>& chains) const {
  if (!authority.is_ca()) {
    return Fail(ErrorCode::kInvalid, "'{}' is not a certificate authority; its basic constraints need the CA flag",
                authority.subject_text());
  }
  if (!authority.subject_key_identifier()) {
    return Fail(ErrorCode::kInvalid, "'{}' has no Subject Key Identifier; a certificate authority needs one",
                authority.subject_text());
  }
  if (!chains) return std::unexpected(chains.error());
  const CertificateChain& chain = chains->front().certificates;
  return chain.size() == 1 ? Result<void>() : UnlessUnverified(CheckRevocation(chain));
}

Result<IdentityPtr> Msp::State::MakeIdentity(const CertificatePtr& certificate) const {
  if (certificate->public_key().algorithm() == crypto::KeyAlgorithm::kOther && !certificate->has_rsa_key() &&
      certificate->ml_dsa_key() == nullptr) {
    return Fail(ErrorCode::kInvalid, "'{}' has an unsupported kind of key; expected ECDSA",
                certificate->subject_text());
  }
  auto chains = ChainsOf(certificate);
  if (!chains) return MakeIdentityWith(certificate, std::unexpected(chains.error()));
  const Result<void> is_verified = CheckVerified(chains->back());
  if (is_verified) return MakeIdentityWith(certificate, std::move(chains->front().certificates));
  std::vector<IdentityPtr> forms;
  for (const FoundChain& chain : *chains) {
    auto form = MakeIdentityWith(certificate, chain.certificates);
    if (form && (*form)->validation()) forms.push_back(std::move(*form));
  }
  if (forms.empty()) return MakeIdentityWith(certificate, chains->front().certificates);
  const IdentityPtr likeliest = forms.front();
  return std::make_shared<const Identity>(
      id, likeliest->certificate(), likeliest->identifier(), std::vector<OrganizationalUnit>(), message_hash,
      Fail(ErrorCode::kDenied, "{}", is_verified.error().message), std::move(forms));
}

Result<IdentityPtr> Msp::State::MakeIdentityWith(const CertificatePtr& certificate,
                                                 Result<CertificateChain> chain) const {
  GRAPEVINE_ASSIGN(const CertificatePtr& sanitised, Sanitise(certificate, chain));
  if (chain) chain->front() = sanitised;
  std::vector<OrganizationalUnit> units;
  Result<void> validation = CheckIssuance(*sanitised, chain);
  if (validation) {
    const std::string certifiers = Identifier(std::span(*chain).subspan(1));
    for (const std::string& name : sanitised->organizational_units()) units.push_back({name, certifiers});
    validation = CheckKey(*sanitised);
  }
  if (validation) validation = UnlessUnverified(CheckRevocation(*chain));
  if (validation) validation = CheckOrganizationalUnits(units);
  if (validation) validation = CheckNodeOus(units);
  return std::make_shared<const Identity>(id, sanitised, base::ToHex(Identifier({&sanitised, 1})), std::move(units),
                                          message_hash, std::move(validation));
}

Result<CertificatePtr> Msp::State::Sanitise(const CertificatePtr& certificate,
                                            const Result<CertificateChain>& chain) const {
  if (!certificate->signed_with_ecdsa()) return certificate;
  if (certificate->is_ca() && certificate->may_sign_certificates() && certificate->CheckSignatureFrom(*certificate)) {
    GRAPEVINE_TRY(FindUniqueChain(certificate, {&certificate, 1}, intermediates));
    return Sanitize(certificate, *certificate);
  }
  if (!chain) return std::unexpected(chain.error());
  if (chain->size() < 2) {
    // Fabric 2.4 takes any CA for a root.
    if (release <= GoRelease::kV1_18 && certificate->is_ca()) return Sanitize(certificate, *certificate);
    return Fail(ErrorCode::kInvalid,
                "'{}' is configured as a root, but is not signed by itself or may not sign certificates",
                certificate->subject_text());
  }
  return Sanitize(certificate, *(*chain)[1]);
}

Result<void> Msp::State::CheckIssuance(const Certificate& leaf, const Result<CertificateChain>& chain) const {
  if (leaf.is_ca()) {
    return Fail(ErrorCode::kInvalid, "'{}' is a certificate authority and cannot be an identity", leaf.subject_text());
  }
  if (!chain) return std::unexpected(chain.error());
  if (chain->size() < 2) {
    return Fail(ErrorCode::kInvalid, "'{}' has no certificate authority above it", leaf.subject_text());
  }
  if (internal_authorities.contains((*chain)[1]->der())) {
    return Fail(ErrorCode::kInvalid, "'{}' issues certificate authorities and may not issue identities",
                (*chain)[1]->subject_text());
  }
  return {};
}

// Versions before V3_0 accept an RSA key here, and reject its signatures later.
Result<void> Msp::State::CheckKey(const Certificate& leaf) const {
  if (version < MspVersion::kV3_0 && leaf.public_key().algorithm() == crypto::KeyAlgorithm::kEd25519) {
    return Fail(ErrorCode::kInvalid, "'{}' has an Ed25519 key; the channel needs capability V3_0 for it",
                leaf.subject_text());
  }
  if (leaf.public_key().algorithm() != crypto::KeyAlgorithm::kOther) return {};
  if (version < MspVersion::kV3_0 && leaf.has_rsa_key()) return {};
  return Fail(ErrorCode::kInvalid, "'{}' has neither an ECDSA nor an Ed25519 key", leaf.subject_text());
}

Result<void> Msp::State::CheckRevocation(const CertificateChain& chain) const {
  const Certificate& certificate = *chain[0];
  const Certificate& issuer = *chain[1];
  if (!issuer.subject_key_identifier()) {
    return Fail(ErrorCode::kInvalid, "'{}' has no Subject Key Identifier", issuer.subject_text());
  }
  Result<void> doubt;
  for (const RevocationList& list : revocation_lists) {
    if (!list.authority_key_identifier()) {
      return Fail(ErrorCode::kInvalid, "MSP {} has a revocation list without Authority Key Identifier", id);
    }
    if (list.authority_key_identifier() != issuer.subject_key_identifier() || !list.Lists(certificate.serial())) {
      continue;
    }
    Result<void> is_signed = list.CheckSignatureFrom(issuer);
    if (is_signed) {
      return Fail(ErrorCode::kDenied, "'{}' has been revoked by '{}'", certificate.subject_text(),
                  issuer.subject_text());
    }
    if (is_signed.error().code == ErrorCode::kUnavailable) doubt = std::move(is_signed);
  }
  return doubt;
}

Result<void> Msp::State::CheckOrganizationalUnits(const std::vector<OrganizationalUnit>& units) const {
  if (organizational_units.empty()) return {};
  for (const OrganizationalUnit& unit : units) {
    const auto [first, last] = organizational_units.equal_range(unit.name);
    for (auto it = first; it != last; ++it) {
      if (it->second == unit.certifiers_identifier) return {};
    }
  }
  return Fail(ErrorCode::kDenied, "none of its OUs is in organizational_unit_identifiers of MSP {}", id);
}

Result<void> Msp::State::CheckNodeOus(const std::vector<OrganizationalUnit>& units) const {
  if (!node_ous_enabled) return {};
  int count = 0;
  for (const OrganizationalUnit& unit : units) {
    const NodeOu* node_ou = nullptr;
    // If several roles have the same name, the last one counts; in older MSP versions the first one does.
    for (const auto* candidate : {&client_ou, &peer_ou, &admin_ou, &orderer_ou}) {
      const bool may_replace = node_ou == nullptr || version >= MspVersion::kV1_4_3;
      if (may_replace && *candidate && (*candidate)->name == unit.name) node_ou = &**candidate;
    }
    if (node_ou == nullptr) continue;
    if (node_ou->certifiers_identifier && *node_ou->certifiers_identifier != unit.certifiers_identifier) {
      return Fail(ErrorCode::kDenied, "its OU '{}' was not issued by the certificate authority that NodeOUs name",
                  unit.name);
    }
    ++count;
  }
  if (count != 1) {
    return Fail(ErrorCode::kDenied, "{} of its OUs mean client, peer, admin or orderer; there must be exactly one",
                count);
  }
  return {};
}

bool Msp::State::IsAdministrator(const Certificate& certificate) const {
  return std::ranges::any_of(administrators,
                             [&](const CertificatePtr& admin) { return admin->der() == certificate.der(); });
}

Result<void> Msp::State::CheckNodeOu(const Identity& identity, const std::optional<NodeOu>& ou,
                                     const char* role) const {
  if (!node_ous_enabled || !ou) {
    return Fail(ErrorCode::kDenied, "MSP {} does not define the role {}: NodeOUs are off or lack it", id, role);
  }
  const auto has_name = [&](const OrganizationalUnit& unit) { return unit.name == ou->name; };
  if (std::ranges::none_of(identity.organizational_units(), has_name)) {
    return Fail(ErrorCode::kDenied, "the identity has not the OU '{}' of role {}", ou->name, role);
  }
  return {};
}

Result<void> Msp::State::CheckNodeRole(const Identity& identity, const std::optional<NodeOu>& ou,
                                       const char* role) const {
  GRAPEVINE_TRY(CheckNodeOu(identity, ou, role));
  return identity.validation();
}

}  // namespace grapevine::msp
