#include "testnet/certificate.h"

#include <chrono>

#include "crypto/x509_writer.h"

namespace grapevine::testnet {
namespace {

namespace x509 = crypto::x509;

std::string CryptogenName(const DistinguishedName& name) {
  if (!name.der.empty()) return name.der;
  x509::Name parts{.countries = {"US"}, .states = {"California"}, .localities = {"San Francisco"}};
  if (!name.organization.empty()) parts.organizations = {name.organization};
  if (!name.unit.empty()) parts.units = {name.unit};
  if (!name.common_name.empty()) parts.common_names = {name.common_name};
  return x509::EncodeName(parts);
}

}  // namespace

std::string IssueCertificate(const CertificateRequest& request, const EcKey& subject_key, const Issuer& issuer) {
  const bool is_ca = request.kind == CertificateKind::kAuthority;
  const bool is_for_tls = request.kind != CertificateKind::kIdentity;
  const std::string content = x509::ToBeSigned(x509::CertificateFields{
      .serial = request.serial,
      .issuer = CryptogenName(issuer.name),
      .subject = CryptogenName(request.subject),
      .not_before = std::chrono::floor<std::chrono::seconds>(request.not_before),
      .not_after = std::chrono::floor<std::chrono::seconds>(request.not_after),
      .public_key = subject_key.SpkiDer(),
      .key_usage = x509::kDigitalSignature | (is_for_tls ? x509::kKeyEncipherment : 0) |
                   (is_ca ? x509::kKeyCertSign | x509::kCrlSign : 0),
      .authenticates_server = is_for_tls,
      .authenticates_client = is_for_tls,
      .is_ca = is_ca,
      .subject_key_id = is_ca ? subject_key.Ski() : "",
      .authority_key_id = is_ca ? "" : issuer.key.Ski(),
      .alternative_names = {.dns_names = request.dns_names, .ip_addresses = request.ip_addresses},
      .fabric_attributes = request.fabric_attributes});
  return x509::SignedPem("CERTIFICATE", content, issuer.key.Sign(content));
}

std::string IssueRevocationList(const Issuer& issuer, const std::vector<std::string>& serials, base::WallTime time) {
  const x509::Time now = std::chrono::floor<std::chrono::seconds>(time);
  x509::RevocationFields list{.issuer = CryptogenName(issuer.name),
                              .authority_key_id = issuer.key.Ski(),
                              .this_update = now,
                              .next_update = now + std::chrono::days(365)};
  for (const std::string& serial : serials) list.revoked.emplace_back(serial, now);
  const std::string content = x509::ToBeSigned(list);
  return x509::SignedPem("X509 CRL", content, issuer.key.Sign(content));
}

}  // namespace grapevine::testnet
