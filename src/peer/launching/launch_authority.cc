#include "launching/launch_authority.h"

#include <openssl/ec.h>
#include <openssl/pem.h>

#include <chrono>
#include <utility>

#include "crypto/keys.h"
#include "crypto/openssl_error.h"
#include "crypto/openssl_pointer.h"
#include "crypto/x509_writer.h"

namespace grapevine::runtime {

using base::Result;

namespace {

namespace x509 = crypto::x509;

constexpr std::chrono::days kLifetime{3650};
constexpr std::size_t kSerialBytes = 16;
constexpr char kAuthorityName[] = "chaincodes of this peer";

struct LaunchKey {
  std::string pem;
  crypto::PrivateKey key;
};

Result<LaunchKey> MakeLaunchKey() {
  const crypto::OpenSslPointer<EVP_PKEY, EVP_PKEY_free> made(EVP_EC_gen("P-256"));
  const crypto::OpenSslPointer<BIO, BIO_free_all> bio(BIO_new(BIO_s_mem()));
  if (!made || !bio ||
      PEM_write_bio_PKCS8PrivateKey(bio.get(), made.get(), nullptr, nullptr, 0, nullptr, nullptr) != 1) {
    return base::Fail(base::ErrorCode::kInternal, "no certificate for chaincodes can be made: {}",
                      crypto::TakeOpenSslError());
  }
  char* text = nullptr;
  const auto size = static_cast<std::size_t>(BIO_get_mem_data(bio.get(), &text));
  GRAPEVINE_ASSIGN(auto&& key, crypto::PrivateKey::FromPem({text, size}));
  return LaunchKey{.pem = {text, size}, .key = std::move(key)};
}

}  // namespace

struct LaunchAuthority::Native {
  // Completes the fields and signs them. Each key is random and gets one certificate, so it provides the serial number.
  Result<LaunchCredentials> Issue(const Result<LaunchKey>& subject, const std::string& name,
                                  x509::CertificateFields fields) const {
    if (!subject) return std::unexpected(subject.error());
    fields.public_key = subject->key.public_key().spki_der();
    fields.subject_key_id = subject->key.public_key().ski().ToString();
    fields.authority_key_id = key.public_key().ski().ToString();
    fields.serial = fields.subject_key_id.substr(0, kSerialBytes);
    fields.issuer = x509::EncodeName({.common_names = {kAuthorityName}});
    fields.subject = x509::EncodeName({.common_names = {name}});
    fields.not_before = now - std::chrono::days(1);
    fields.not_after = now + kLifetime;
    const std::string content = x509::ToBeSigned(fields);
    GRAPEVINE_ASSIGN(const auto& signature, key.Sign(content, crypto::HashAlgorithm::kSha256));
    return LaunchCredentials{.certificate = x509::SignedPem("CERTIFICATE", content, signature), .key = subject->pem};
  }

  x509::Time now;
  crypto::PrivateKey key;
};

LaunchAuthority::LaunchAuthority(std::unique_ptr<const Native> native, std::string certificate)
    : native_(std::move(native)), certificate_(std::move(certificate)) {}

LaunchAuthority::~LaunchAuthority() = default;

Result<std::unique_ptr<const LaunchAuthority>> LaunchAuthority::Make(base::WallTime now) {
  const auto own = MakeLaunchKey();
  if (!own) return std::unexpected(own.error());
  auto native = std::make_unique<Native>(std::chrono::floor<std::chrono::seconds>(now), own->key);
  auto root =
      native->Issue(own, kAuthorityName, {.key_usage = x509::kDigitalSignature | x509::kKeyCertSign, .is_ca = true});
  if (!root) return std::unexpected(root.error());
  return std::unique_ptr<const LaunchAuthority>(new LaunchAuthority(std::move(native), std::move(root->certificate)));
}

Result<LaunchCredentials> LaunchAuthority::IssueForServer(const std::string& host) const {
  return native_->Issue(MakeLaunchKey(), "peer",
                        {.authenticates_server = true, .alternative_names = x509::AlternativeNames::FromHosts({host})});
}

Result<LaunchCredentials> LaunchAuthority::IssueForClient() const {
  return native_->Issue(MakeLaunchKey(), "chaincode", {.authenticates_client = true});
}

}  // namespace grapevine::runtime
