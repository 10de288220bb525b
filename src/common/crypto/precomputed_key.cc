#include "crypto/precomputed_key.h"

#include <openssl/evp.h>

#include <string>

#include "crypto/openssl_check.h"
#include "crypto/openssl_error.h"
#include "crypto/openssl_pointer.h"
#include "crypto/p256_ecdsa.h"
#include "crypto/p256_openssl.h"
#include "crypto/verify_batch.h"

namespace grapevine::crypto {

namespace {

// A table for the processor's lanes, and the key itself for the signatures that they leave open.
class LaneTable final : public PrecomputedKey {
 public:
  // OpenSSL counts references in keys that it otherwise only reads.
  LaneTable(const EVP_PKEY* key, const p256::Point& point)
      : point_(point), table_(p256::MakeTable(point)), key_(const_cast<EVP_PKEY*>(key)) {
    Required(EVP_PKEY_up_ref(key_.get()));
  }

  const p256::Table* table() const override { return table_.get(); }

  bool Verify(const EcdsaSignature& signature, const Digest& digest) const override {
    p256::Check check = p256::MakeCheck(point_, table(), signature, digest);
    p256::Verify({&check, 1});
    if (check.valid) return *check.valid;
    const std::string der = EncodeEcdsaSignature(signature);
    const OpenSslPointer<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(Required(EVP_PKEY_CTX_new(key_.get(), nullptr)));
    Required(EVP_PKEY_verify_init(context.get()));
    const bool valid =
        EVP_PKEY_verify(context.get(), reinterpret_cast<const unsigned char*>(der.data()), der.size(),
                        reinterpret_cast<const unsigned char*>(digest.view().data()), Digest::kSize) == 1;
    if (!valid) TakeOpenSslError();
    return valid;
  }

 private:
  p256::Point point_;
  std::unique_ptr<const p256::Table> table_;
  OpenSslPointer<EVP_PKEY, EVP_PKEY_free> key_;
};

}  // namespace

std::size_t PrecomputedKey::WorthAfter() { return VerifiesInLanes() ? 64 : 400; }

std::shared_ptr<const PrecomputedKey> PrecomputedKey::Make(const EVP_PKEY* key) {
  if (VerifiesInLanes()) {
    const auto point = p256::PointOf(key);
    return point ? std::make_shared<LaneTable>(key, *point) : nullptr;
  }
  return PrecomputeWithOpenSsl(key);
}

}  // namespace grapevine::crypto
