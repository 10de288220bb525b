#include "runtime/launching/launch_authority.h"

#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <chrono>
#include <utility>
#include <vector>

#include "crypto/openssl_error.h"
#include "crypto/openssl_pointer.h"

namespace grapevine::runtime {

using base::Result;

namespace {

using KeyPointer = crypto::OpenSslPointer<EVP_PKEY, EVP_PKEY_free>;
using CertificatePointer = crypto::OpenSslPointer<X509, X509_free>;
using BioPointer = crypto::OpenSslPointer<BIO, BIO_free_all>;
using NumberPointer = crypto::OpenSslPointer<BIGNUM, BN_free>;

constexpr long kDay = 24L * 60 * 60;
constexpr long kLifetime = 3650 * kDay;
constexpr int kSerialBits = 127;
constexpr char kAuthorityName[] = "chaincodes of this peer";

std::unexpected<base::Error> OpenSslRefused() {
  return base::Fail(base::ErrorCode::kInternal, "no certificate for chaincodes can be made: {}",
                    crypto::TakeOpenSslError());
}

struct Extension {
  int id;
  std::string value;
};

// Null if OpenSSL refuses. `issuer` is null for the authority itself.
CertificatePointer Issue(EVP_PKEY* key, const std::string& name, const std::vector<Extension>& extensions,
                         base::WallTime now, X509* issuer, EVP_PKEY* issuer_key) {
  CertificatePointer certificate(X509_new());
  const NumberPointer serial(BN_new());
  const std::time_t today = std::chrono::duration_cast<std::chrono::seconds>(now.time_since_epoch()).count();
  X509_NAME* const subject = X509_get_subject_name(certificate.get());
  const bool begun =
      X509_set_version(certificate.get(), X509_VERSION_3) == 1 &&
      BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
      BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate.get())) != nullptr &&
      ASN1_TIME_set(X509_getm_notBefore(certificate.get()), today - kDay) != nullptr &&
      ASN1_TIME_set(X509_getm_notAfter(certificate.get()), today + kLifetime) != nullptr &&
      X509_NAME_add_entry_by_NID(subject, NID_commonName, MBSTRING_UTF8,
                                 reinterpret_cast<const unsigned char*>(name.data()), static_cast<int>(name.size()), -1,
                                 0) == 1 &&
      X509_set_issuer_name(certificate.get(), issuer == nullptr ? subject : X509_get_subject_name(issuer)) == 1 &&
      X509_set_pubkey(certificate.get(), key) == 1;
  if (!begun) return nullptr;
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer == nullptr ? certificate.get() : issuer, certificate.get(), nullptr, nullptr, 0);
  for (const Extension& extension : extensions) {
    const crypto::OpenSslPointer<X509_EXTENSION, X509_EXTENSION_free> made(
        X509V3_EXT_conf_nid(nullptr, &context, extension.id, extension.value.c_str()));
    if (made == nullptr || X509_add_ext(certificate.get(), made.get(), -1) != 1) return nullptr;
  }
  return X509_sign(certificate.get(), issuer_key, EVP_sha256()) > 0 ? std::move(certificate) : nullptr;
}

std::string TextOf(const BioPointer& bio) {
  char* text = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

std::string WritePem(X509* certificate) {
  const BioPointer bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(bio.get(), certificate);
  return TextOf(bio);
}

std::string WritePem(EVP_PKEY* key) {
  const BioPointer bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_PKCS8PrivateKey(bio.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  return TextOf(bio);
}

bool IsAddress(const std::string& host) {
  const crypto::OpenSslPointer<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> address(a2i_IPADDRESS(host.c_str()));
  return address != nullptr;
}

}  // namespace

struct LaunchAuthority::Native {
  Result<LaunchCredentials> Issue(const std::string& name, const std::vector<Extension>& extensions) const {
    const KeyPointer own(EVP_EC_gen("P-256"));
    if (own == nullptr) return OpenSslRefused();
    const auto made = runtime::Issue(own.get(), name, extensions, now, certificate.get(), key.get());
    if (made == nullptr) return OpenSslRefused();
    return LaunchCredentials{.certificate = WritePem(made.get()), .key = WritePem(own.get())};
  }

  base::WallTime now;
  KeyPointer key;
  CertificatePointer certificate;
};

LaunchAuthority::LaunchAuthority(std::unique_ptr<const Native> native, std::string certificate)
    : native_(std::move(native)), certificate_(std::move(certificate)) {}

LaunchAuthority::~LaunchAuthority() = default;

Result<std::unique_ptr<const LaunchAuthority>> LaunchAuthority::Make(base::WallTime now) {
  auto native = std::make_unique<Native>();
  native->now = now;
  native->key.reset(EVP_EC_gen("P-256"));
  if (native->key == nullptr) return OpenSslRefused();
  native->certificate = Issue(native->key.get(), kAuthorityName,
                              {{NID_basic_constraints, "critical,CA:TRUE"},
                               {NID_key_usage, "critical,digitalSignature,keyCertSign"},
                               {NID_subject_key_identifier, "hash"}},
                              now, nullptr, native->key.get());
  if (native->certificate == nullptr) return OpenSslRefused();
  std::string certificate = WritePem(native->certificate.get());
  return std::unique_ptr<const LaunchAuthority>(new LaunchAuthority(std::move(native), std::move(certificate)));
}

Result<LaunchCredentials> LaunchAuthority::IssueForServer(const std::string& host) const {
  return native_->Issue("peer", {{NID_key_usage, "critical,digitalSignature"},
                                 {NID_ext_key_usage, "serverAuth"},
                                 {NID_authority_key_identifier, "keyid"},
                                 {NID_subject_alt_name, (IsAddress(host) ? "IP:" : "DNS:") + host}});
}

Result<LaunchCredentials> LaunchAuthority::IssueForClient() const {
  return native_->Issue("chaincode", {{NID_key_usage, "critical,digitalSignature"},
                                      {NID_ext_key_usage, "clientAuth"},
                                      {NID_authority_key_identifier, "keyid"}});
}

}  // namespace grapevine::runtime
