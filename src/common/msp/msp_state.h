// What an Msp consists of, and the rules of chains and organisational units over it. For the files of Msp only.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "crypto/hash.h"
#include "msp/certificate_chain.h"
#include "msp/msp.h"
#include "msp/revocation_list.h"

struct evp_md_st;

namespace grapevine::msp {

namespace idemix {
struct Organization;
}

// How an error begins that a folder of files can explain better.
inline constexpr const char* kNoAdministrators = "admins is empty and no OU means admin";

// One of NodeOUs: the name of an OU and, if the configuration names a certificate, the CA that must have issued it.
struct NodeOu {
  std::string name;
  std::optional<std::string> certifiers_identifier;
};

struct Msp::State {
  std::string id;
  MspVersion version = MspVersion::kV1_4_3;
  crypto::HashAlgorithm message_hash = crypto::HashAlgorithm::kSha256;
  const evp_md_st* identifier_hash = nullptr;

  GoRelease release = kNewestGo;  // It reads and checks all certificates but those for TLS.

  // Sanitised, without duplicates.
  std::vector<CertificatePtr> roots;
  std::vector<CertificatePtr> intermediates;
  std::set<std::string> internal_authorities;  // DER; they issued authorities and may not issue identities
  std::vector<CertificatePtr> tls_roots;
  std::vector<CertificatePtr> tls_intermediates;
  std::vector<RevocationList> revocation_lists;
  std::vector<CertificatePtr> administrators;
  // Fabric loads a definition only if each of its certificates has a chain. If only one is possible, that tells who has
  // made a signature that OpenSSL cannot verify.
  KnownSigners known_signers{};

  std::multimap<std::string, std::string> organizational_units;  // name -> certifiers identifier
  bool node_ous_enabled = false;
  std::optional<NodeOu> client_ou, peer_ou, admin_ou, orderer_ou;
  std::string unknown_hash_family{};  // empty if `message_hash` is what the configuration names
  std::vector<std::string> troubles{};
  base::Result<void> verdict_of_newest{};
  // An Idemix MSP has only this, its id, its version and its troubles.
  std::shared_ptr<const idemix::Organization> idemix_organization{};

  // Notes that the newest releases of Fabric refuse the definition. `consequence` begins the trouble's sentence.
  void NoteRefusalOfNewest(const base::Error& refusal, const std::string& consequence);

  base::Result<std::vector<FoundChain>> ChainsOf(const CertificatePtr& certificate) const {
    return FindChains(certificate, roots, intermediates, {.known_signers = &known_signers});
  }
  // Returns the only chain, or the likeliest if OpenSSL cannot tell.
  base::Result<CertificateChain> FindChain(const CertificatePtr& certificate) const;
  // Checks a configured certificate authority, whose possible chains are `chains`.
  base::Result<void> CheckAuthority(const Certificate& authority,
                                    const base::Result<std::vector<FoundChain>>& chains) const;
  // Hash of the concatenated DER.
  std::string Identifier(std::span<const CertificatePtr> certificates) const;

  // A self-signed authority is sanitised against its own key, configured or not; others against the issuer in their
  // `chain`, without which there is no sanitised form.
  base::Result<CertificatePtr> Sanitise(const CertificatePtr& certificate,
                                        const base::Result<CertificateChain>& chain) const;
  // The certificate with its sanitised form and what follows from it.
  base::Result<IdentityPtr> MakeIdentity(const CertificatePtr& certificate) const;
  // Returns the identity that the certificate is if this is its chain.
  base::Result<IdentityPtr> MakeIdentityWith(const CertificatePtr& certificate,
                                             base::Result<CertificateChain> chain) const;
  // Checks that a certificate may be an identity and that its issuer may issue it. A certificate that fails has no OUs
  // either.
  base::Result<void> CheckIssuance(const Certificate& leaf, const base::Result<CertificateChain>& chain) const;
  base::Result<void> CheckKey(const Certificate& leaf) const;
  // Fails if a list names the first of `chain`, which has at least two. The error is kUnavailable if OpenSSL can verify
  // none of those that do.
  base::Result<void> CheckRevocation(const CertificateChain& chain) const;
  // The OUs that the MSP asks for, and those that make roles.
  base::Result<void> CheckOrganizationalUnits(const std::vector<OrganizationalUnit>& units) const;
  base::Result<void> CheckNodeOus(const std::vector<OrganizationalUnit>& units) const;
  bool IsAdministrator(const Certificate& certificate) const;
  // Checks that the identity has `ou` among its OUs, whether or not it is valid.
  base::Result<void> CheckNodeOu(const Identity& identity, const std::optional<NodeOu>& ou, const char* role) const;
  // Checks that the identity has `ou` among its OUs and is valid.
  base::Result<void> CheckNodeRole(const Identity& identity, const std::optional<NodeOu>& ou, const char* role) const;
};

}  // namespace grapevine::msp
