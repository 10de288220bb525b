// Keeps the checks of name constraints on OpenSSL's certificates available to programs.
#include "msp/name_constraints.h"

#include <openssl/x509.h>

#include "crypto/openssl_check.h"
#include "msp/certificate.h"
#include "msp/chain_constraints.h"

namespace grapevine::msp {
namespace {

base::Result<CertificatePtr> ReadAgain(const X509* certificate) {
  std::string der(static_cast<std::size_t>(crypto::Required(i2d_X509(certificate, nullptr))), '\0');
  auto* out = reinterpret_cast<unsigned char*>(der.data());
  crypto::Required(i2d_X509(certificate, &out));
  return Certificate::FromDer(der);
}

}  // namespace

bool HasCheckableNames(X509* certificate) {
  const auto read = ReadAgain(certificate);
  return read && !FieldsOf(**read).extensions.names.empty();
}

bool HasOnlyCheckableConstraints(X509* authority) {
  const auto read = ReadAgain(authority);
  const auto constraints = read ? FieldsOf(**read).extensions.constraints : std::nullopt;
  return constraints && !constraints->has_other_kinds;
}

base::Result<void> CheckNameConstraints(X509* certificate, X509* authority) {
  const auto below = ReadAgain(certificate);
  const auto above = ReadAgain(authority);
  if (!below || !above) return std::unexpected(below ? above.error() : below.error());
  const auto constraints = FieldsOf(**above).extensions.constraints;
  if (!constraints) return {};
  return CheckConstrainedNames(FieldsOf(**below).extensions.names, *constraints);
}

}  // namespace grapevine::msp
