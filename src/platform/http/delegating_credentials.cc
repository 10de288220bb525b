#include "http/delegating_credentials.h"

#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>

#include <array>
#include <cstring>

namespace grapevine::runtime {
namespace {

constexpr unsigned kMaxChainCertificates = 16;

gnutls_datum_t DatumOf(std::string& text) {
  return {.data = reinterpret_cast<unsigned char*>(text.data()), .size = static_cast<unsigned>(text.size())};
}

int SignForGnuTls(gnutls_privkey_t /*key*/, void* signer, const gnutls_datum_t* digest, gnutls_datum_t* signature) {
  const auto der = (*static_cast<rpc::DigestSigner*>(signer))({reinterpret_cast<char*>(digest->data), digest->size});
  if (!der) return GNUTLS_E_PK_SIGN_FAILED;
  signature->data = static_cast<unsigned char*>(gnutls_malloc(der->size()));
  if (signature->data == nullptr) return GNUTLS_E_MEMORY_ERROR;
  std::memcpy(signature->data, der->data(), der->size());
  signature->size = static_cast<unsigned>(der->size());
  return GNUTLS_E_SUCCESS;
}

}  // namespace

base::Result<std::unique_ptr<DelegatingCredentials>> DelegatingCredentials::Make(const rpc::TlsIdentity& identity,
                                                                                 std::string client_authorities) {
  std::unique_ptr<DelegatingCredentials> credentials(new DelegatingCredentials(identity.signer()));
  int status = gnutls_certificate_allocate_credentials(&credentials->native_);
  if (status >= 0) status = credentials->SetKey(identity.ChainPem());
  if (status >= 0 && !client_authorities.empty()) {
    const gnutls_datum_t text = DatumOf(client_authorities);
    status = gnutls_certificate_set_x509_trust_mem(credentials->native_, &text, GNUTLS_X509_FMT_PEM);
  }
  if (status < 0) return base::Fail(base::ErrorCode::kInvalid, "TLS certificates: {}", gnutls_strerror(status));
  return credentials;
}

DelegatingCredentials::~DelegatingCredentials() {
  if (native_ != nullptr) gnutls_certificate_free_credentials(native_);
}

// The credentials own the key and the certificates once they have taken them.
int DelegatingCredentials::SetKey(std::string chain) {
  std::array<gnutls_pcert_st, kMaxChainCertificates> certificates{};
  unsigned count = certificates.size();
  const gnutls_datum_t text = DatumOf(chain);
  int status = gnutls_pcert_list_import_x509_raw(certificates.data(), &count, &text, GNUTLS_X509_FMT_PEM, 0);
  if (status < 0) return status;
  gnutls_privkey_t key = nullptr;
  status = gnutls_privkey_init(&key);
  if (status >= 0)
    status = gnutls_privkey_import_ext2(key, GNUTLS_PK_ECDSA, &sign_, SignForGnuTls, nullptr, nullptr, 0);
  // The key was found by its certificate, and another check would be another call to the token.
  gnutls_certificate_set_flags(native_, GNUTLS_CERTIFICATE_SKIP_KEY_CERT_MATCH);
  if (status >= 0) {
    status = gnutls_certificate_set_key(native_, nullptr, 0, certificates.data(), static_cast<int>(count), key);
  }
  if (status >= 0) return status;
  gnutls_privkey_deinit(key);
  for (unsigned i = 0; i < count; ++i) gnutls_pcert_deinit(&certificates.at(i));
  return status;
}

void DelegatingCredentials::UseFor(gnutls_session_t session) const {
  gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, native_);
}

}  // namespace grapevine::runtime
