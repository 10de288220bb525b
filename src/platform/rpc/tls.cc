#include "rpc/tls.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "crypto/openssl_check.h"
#include "rpc/tls_native.h"

namespace grapevine::rpc {

using base::Bytes;
using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

BioPtr OpenText(ByteView text) { return BioPtr(BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))); }

std::string TextOf(const BioPtr& memory) {
  char* text = nullptr;
  const auto size = BIO_get_mem_data(memory.get(), &text);
  return std::string(text, static_cast<std::size_t>(size));
}

bool IsPemInOneLine(ByteView text) { return text.contains("-----BEGIN ") && base::HasOnlyCarriageReturns(text); }

// All certificates of a PEM text; other PEM blocks are passed over.
Result<X509StackPtr> ReadCertificates(ByteView pem) {
  ERR_clear_error();
  if (IsPemInOneLine(pem)) return Fail(ErrorCode::kInvalid, "{}", base::kOnlyCarriageReturns);
  const BioPtr text = OpenText(pem);
  X509StackPtr certificates(crypto::Required(sk_X509_new_null()));
  while (X509* certificate = PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr)) {
    crypto::Required(sk_X509_push(certificates.get(), certificate));
    // OpenSSL decodes the extensions at their first use, which is to happen before threads share the certificate.
    X509_check_purpose(certificate, -1, 0);
  }
  const auto error = ERR_peek_last_error();
  const bool at_end = ERR_GET_LIB(error) == ERR_LIB_PEM && ERR_GET_REASON(error) == PEM_R_NO_START_LINE;
  const std::string reason = TakeOpenSslError();
  if (!at_end) return Fail(ErrorCode::kInvalid, "malformed certificate: {}", reason);
  if (sk_X509_num(certificates.get()) == 0) {
    return Fail(ErrorCode::kInvalid, "no PEM certificate found (expected '-----BEGIN CERTIFICATE-----')");
  }
  return certificates;
}

bool HasKey(const STACK_OF(X509) * certificates, EVP_PKEY* key) {
  for (int i = 0; i < sk_X509_num(certificates); ++i) {
    if (X509_check_private_key(sk_X509_value(certificates, i), key) == 1) return true;
  }
  return false;
}

// A private key file is never asked for its pass phrase.
int NoPassPhrase(char* /*buffer*/, int /*size*/, int /*writing*/, void* /*data*/) { return -1; }

// An authority's renewed certificate may have another Subject Key Identifier for the same key than those issued before
// name, or another key under the same name, which those do not tell apart that name no identifier: then the signature
// decides. Whether it may sign is checked later. The certificates are const from OpenSSL 4 on.
template <bool kTrustsKeyIds, typename Certificate>
int IsIssuer(X509_STORE_CTX* /*verification*/, Certificate* certificate, Certificate* issuer) {
  const int verdict = X509_check_issued(issuer, certificate);
  const bool fits = verdict == X509_V_OK || verdict == X509_V_ERR_KEYUSAGE_NO_CERTSIGN;
  if (kTrustsKeyIds && fits && X509_get0_authority_key_id(certificate) != nullptr) return 1;
  if (!fits && verdict != X509_V_ERR_AKID_SKID_MISMATCH) return 0;
  const bool is_signer = X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
  ERR_clear_error();
  return is_signer ? 1 : 0;
}

// Tells whether two authorities of one name have different keys, and no key identifiers that tell them apart. OpenSSL
// tries only one issuer, so the authority of one organisation would then hide that of another.
bool HasLookalikes(const STACK_OF(X509) * authorities) {
  for (int i = 0; i < sk_X509_num(authorities); ++i) {
    for (int j = 0; j < i; ++j) {
      X509* const one = sk_X509_value(authorities, i);
      X509* const other = sk_X509_value(authorities, j);
      if (X509_subject_name_cmp(one, other) != 0) continue;
      const ASN1_OCTET_STRING* const id = X509_get0_subject_key_id(one);
      const ASN1_OCTET_STRING* const other_id = X509_get0_subject_key_id(other);
      if (id != nullptr && other_id != nullptr && ASN1_OCTET_STRING_cmp(id, other_id) != 0) continue;
      if (X509_PUBKEY_eq(X509_get_X509_PUBKEY(one), X509_get_X509_PUBKEY(other)) != 1) return true;
    }
  }
  return false;
}

}  // namespace

std::string TakeOpenSslError() {
  const auto error = ERR_peek_last_error();
  ERR_clear_error();
  if (error == 0) return "unknown error";
  const char* const reason = ERR_reason_error_string(error);
  return reason != nullptr ? std::string(reason) : "error " + std::to_string(error);
}

Bytes EncodeCertificate(X509* certificate) {
  unsigned char* der = nullptr;
  const int size = i2d_X509(certificate, &der);
  if (size <= 0) return {};
  Bytes bytes = Bytes::Copy({reinterpret_cast<const char*>(der), static_cast<std::size_t>(size)});
  OPENSSL_free(der);
  return bytes;
}

TlsIdentity::TlsIdentity(Bytes certificate, std::unique_ptr<const Native> native)
    : certificate_(std::move(certificate)), native_(std::move(native)) {}
TlsIdentity::~TlsIdentity() = default;

Result<std::shared_ptr<const TlsIdentity>> TlsIdentity::FromPem(ByteView certificate_chain, ByteView private_key) {
  auto chain = ReadCertificates(certificate_chain);
  if (!chain) return Wrap(chain.error(), "TLS certificate");
  auto native = std::make_unique<Native>();
  native->leaf.reset(sk_X509_shift(chain->get()));
  native->chain = std::move(*chain);

  ERR_clear_error();
  if (IsPemInOneLine(private_key)) {
    return Fail(ErrorCode::kInvalid, "TLS private key: {}", base::kOnlyCarriageReturns);
  }
  const BioPtr text = OpenText(private_key);
  native->key.reset(PEM_read_bio_PrivateKey(text.get(), nullptr, NoPassPhrase, nullptr));
  if (!native->key) {
    return Fail(ErrorCode::kInvalid, "TLS private key: not an unencrypted PEM private key: {}", TakeOpenSslError());
  }
  if (X509_check_private_key(native->leaf.get(), native->key.get()) != 1) {
    const bool stands_later = HasKey(native->chain.get(), native->key.get());
    ERR_clear_error();
    return Fail(ErrorCode::kInvalid, "TLS private key does not match the certificate{}",
                stands_later ? ": its certificate must stand first in the file, before those of its issuers" : "");
  }
  Bytes der = EncodeCertificate(native->leaf.get());
  return std::shared_ptr<const TlsIdentity>(new TlsIdentity(std::move(der), std::move(native)));
}

Result<std::shared_ptr<const TlsIdentity>> TlsIdentity::FromSigner(ByteView certificate_chain, DigestSigner sign) {
  auto chain = ReadCertificates(certificate_chain);
  if (!chain) return Wrap(chain.error(), "TLS certificate");
  auto native = std::make_unique<Native>();
  native->leaf.reset(sk_X509_shift(chain->get()));
  native->chain = std::move(*chain);
  native->key = MakeDelegatingKey(native->leaf.get(), sign);
  if (!native->key) return Fail(ErrorCode::kInvalid, "TLS certificate: it has no ECDSA key");
  native->signer = std::move(sign);
  Bytes der = EncodeCertificate(native->leaf.get());
  return std::shared_ptr<const TlsIdentity>(new TlsIdentity(std::move(der), std::move(native)));
}

const DigestSigner& TlsIdentity::signer() const { return native_->signer; }

std::string TlsIdentity::ChainPem() const {
  const BioPtr text(crypto::Required(BIO_new(BIO_s_mem())));
  crypto::Required(PEM_write_bio_X509(text.get(), native_->leaf.get()));
  for (int i = 0; i < sk_X509_num(native_->chain.get()); ++i) {
    crypto::Required(PEM_write_bio_X509(text.get(), sk_X509_value(native_->chain.get(), i)));
  }
  return TextOf(text);
}

std::string TlsIdentity::KeyPem() const {
  if (native_->signer) return {};
  const BioPtr text(crypto::Required(BIO_new(BIO_s_mem())));
  crypto::Required(PEM_write_bio_PrivateKey(text.get(), native_->key.get(), nullptr, nullptr, 0, nullptr, nullptr));
  return TextOf(text);
}

TlsTrust::TlsTrust(std::unique_ptr<const Native> native) : native_(std::move(native)) {}
TlsTrust::~TlsTrust() = default;

Result<std::shared_ptr<const TlsTrust>> TlsTrust::FromPem(const std::vector<std::string>& certificates) {
  auto native = std::make_unique<Native>();
  native->store.reset(crypto::Required(X509_STORE_new()));
  native->certificates.reset(crypto::Required(sk_X509_new_null()));
  std::vector<Bytes> seen;
  for (std::size_t i = 0; i < certificates.size(); ++i) {
    auto read = ReadCertificates(certificates[i]);
    if (!read) return Wrap(read.error(), "trusted TLS certificate {} of {}", i + 1, certificates.size());
    while (X509* next = sk_X509_shift(read->get())) {
      X509Ptr certificate(next);
      Bytes der = EncodeCertificate(next);
      if (std::ranges::find(seen, der) != seen.end()) continue;
      seen.push_back(std::move(der));
      crypto::Required(X509_STORE_add_cert(native->store.get(), next));
      crypto::Required(sk_X509_push(native->certificates.get(), certificate.release()));
    }
  }
  if (HasLookalikes(native->certificates.get())) {
    X509_STORE_set_check_issued(native->store.get(), IsIssuer<false>);
  } else {
    X509_STORE_set_check_issued(native->store.get(), IsIssuer<true>);
  }
  // Intermediates count as trusted in Fabric's pool.
  crypto::Required(X509_STORE_set_flags(native->store.get(), X509_V_FLAG_PARTIAL_CHAIN));
  ERR_clear_error();
  return std::shared_ptr<const TlsTrust>(new TlsTrust(std::move(native)));
}

}  // namespace grapevine::rpc
