#include "crypto/ml_dsa.h"

#include <openssl/err.h>
#include <openssl/evp.h>

#include <algorithm>
#include <iterator>

#include "crypto/openssl_check.h"
#include "crypto/openssl_pointer.h"

namespace grapevine::crypto {
namespace {

constexpr MlDsaParameters kMlDsaParameters[] = {
    {.name = "ML-DSA-44", .oid = "\x60\x86\x48\x01\x65\x03\x04\x03\x11", .key_size = 1312, .signature_size = 2420},
    {.name = "ML-DSA-65", .oid = "\x60\x86\x48\x01\x65\x03\x04\x03\x12", .key_size = 1952, .signature_size = 3309},
    {.name = "ML-DSA-87", .oid = "\x60\x86\x48\x01\x65\x03\x04\x03\x13", .key_size = 2592, .signature_size = 4627}};

bool IsProvided(const MlDsaParameters& parameters) {
  const OpenSslPointer<EVP_SIGNATURE, EVP_SIGNATURE_free> found(EVP_SIGNATURE_fetch(nullptr, parameters.name, nullptr));
  if (found == nullptr) ERR_clear_error();
  return found != nullptr;
}

bool IsMlDsaSignature(const char* name, base::ByteView key, base::ByteView message, base::ByteView signature) {
  const auto octets = [](base::ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); };
  // All bytes of the right size are a key, so only the verification can fail.
  const OpenSslPointer<EVP_PKEY, EVP_PKEY_free> decoded(
      Required(EVP_PKEY_new_raw_public_key_ex(nullptr, name, nullptr, octets(key), key.size())));
  const OpenSslPointer<EVP_MD_CTX, EVP_MD_CTX_free> context(Required(EVP_MD_CTX_new()));
  Required(EVP_DigestVerifyInit_ex(context.get(), nullptr, nullptr, nullptr, nullptr, decoded.get(), nullptr));
  const bool is_good =
      EVP_DigestVerify(context.get(), octets(signature), signature.size(), octets(message), message.size()) == 1;
  if (!is_good) ERR_clear_error();
  return is_good;
}

}  // namespace

const MlDsaParameters* FindMlDsa(base::ByteView oid) {
  const auto* const found = std::ranges::find(kMlDsaParameters, oid, &MlDsaParameters::oid);
  return found != std::end(kMlDsaParameters) ? found : nullptr;
}

bool HasMlDsa() {
  static const bool kIsProvided = std::ranges::all_of(kMlDsaParameters, IsProvided);
  return kIsProvided;
}

base::Result<void> VerifyMlDsa(const MlDsaParameters& parameters, base::ByteView key, base::ByteView message,
                               base::ByteView signature) {
  if (key.size() == parameters.key_size && signature.size() == parameters.signature_size) {
    if (!HasMlDsa()) {
      return base::Fail(base::ErrorCode::kUnavailable, "this program's OpenSSL cannot verify {}; {}", parameters.name,
                        kMlDsaRemedy);
    }
    if (IsMlDsaSignature(parameters.name, key, message, signature)) return {};
  }
  return base::Fail(base::ErrorCode::kInvalid, "signature does not match");
}

}  // namespace grapevine::crypto
