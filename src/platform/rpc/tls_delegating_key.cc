// A key for OpenSSL's TLS whose signatures are made elsewhere.
#include <openssl/ec.h>
#include <openssl/evp.h>

#include <utility>

#include "crypto/openssl_check.h"
#include "rpc/tls_native.h"

// OpenSSL 3 calls EC_KEY_METHOD deprecated, but its only replacement is a whole provider.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

namespace grapevine::rpc {
namespace {

std::string& LastSignerError() {
  thread_local std::string error;
  return error;
}

// Returns the place in an EC_KEY at which it owns its DigestSigner.
int SignerIndex() {
  static const int index = EC_KEY_get_ex_new_index(
      0, nullptr, nullptr, nullptr,
      [](void*, void* signer, CRYPTO_EX_DATA*, int, long, void*) { delete static_cast<DigestSigner*>(signer); });
  return index;
}

ECDSA_SIG* SignBySigner(const unsigned char* digest, int size, const BIGNUM*, const BIGNUM*, EC_KEY* key) {
  const auto& sign = *static_cast<const DigestSigner*>(EC_KEY_get_ex_data(key, SignerIndex()));
  const auto der = sign({reinterpret_cast<const char*>(digest), static_cast<std::size_t>(size)});
  if (!der) {
    LastSignerError() = der.error().message;
    return nullptr;
  }
  const auto* next = reinterpret_cast<const unsigned char*>(der->data());
  return d2i_ECDSA_SIG(nullptr, &next, static_cast<long>(der->size()));
}

const EC_KEY_METHOD* DelegatingMethod() {
  static const EC_KEY_METHOD* const method = [] {
    EC_KEY_METHOD* const made = crypto::Required(EC_KEY_METHOD_new(EC_KEY_OpenSSL()));
    int (*encode)(int, const unsigned char*, int, unsigned char*, unsigned*, const BIGNUM*, const BIGNUM*, EC_KEY*) =
        nullptr;
    EC_KEY_METHOD_get_sign(made, &encode, nullptr, nullptr);
    EC_KEY_METHOD_set_sign(made, encode, nullptr, SignBySigner);
    return made;
  }();
  return method;
}

}  // namespace

KeyPtr MakeDelegatingKey(X509* certificate, DigestSigner sign) {
  EVP_PKEY* const public_key = X509_get0_pubkey(certificate);
  const EC_KEY* const public_half = public_key != nullptr ? EVP_PKEY_get0_EC_KEY(public_key) : nullptr;
  const std::unique_ptr<EC_KEY, void (*)(EC_KEY*)> ec_key(crypto::Required(EC_KEY_new()), EC_KEY_free);
  auto signer = std::make_unique<DigestSigner>(std::move(sign));
  KeyPtr key(crypto::Required(EVP_PKEY_new()));
  const bool is_made = public_half != nullptr && EC_KEY_set_method(ec_key.get(), DelegatingMethod()) == 1 &&
                       EC_KEY_set_group(ec_key.get(), EC_KEY_get0_group(public_half)) == 1 &&
                       EC_KEY_set_public_key(ec_key.get(), EC_KEY_get0_public_key(public_half)) == 1 &&
                       EC_KEY_set_ex_data(ec_key.get(), SignerIndex(), signer.release()) == 1 &&
                       EVP_PKEY_set1_EC_KEY(key.get(), ec_key.get()) == 1;
  ERR_clear_error();
  return is_made ? std::move(key) : nullptr;
}

std::string TakeSignerError() { return std::exchange(LastSignerError(), {}); }

}  // namespace grapevine::rpc

#pragma GCC diagnostic pop
