#include "crypto/precomputed_key.h"

#include <gmp.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/obj_mac.h>

#include <array>
#include <string>
#include <utility>

#include "crypto/openssl_check.h"
#include "crypto/openssl_error.h"
#include "crypto/openssl_pointer.h"
#include "crypto/p256_ecdsa.h"
#include "crypto/verify_batch.h"

namespace grapevine::crypto {

namespace {

using Number = OpenSslPointer<BIGNUM, BN_free>;
using NumberContext = OpenSslPointer<BN_CTX, BN_CTX_free>;
using Group = OpenSslPointer<EC_GROUP, EC_GROUP_free>;
using Point = OpenSslPointer<EC_POINT, EC_POINT_free>;

// What ECDSA calculates with modulo the curve's order. GMP inverts one eight times as fast as OpenSSL does for
// everybody else.
class Scalar {
 public:
  Scalar() { mpz_init(value_); }
  explicit Scalar(base::ByteView big_endian) : Scalar() {
    mpz_import(value_, big_endian.size(), 1, 1, 1, 0, big_endian.data());
  }
  ~Scalar() { mpz_clear(value_); }
  Scalar(const Scalar&) = delete;
  Scalar& operator=(const Scalar&) = delete;

  bool IsBetweenZeroAnd(const Scalar& end) const { return mpz_sgn(value_) > 0 && mpz_cmp(value_, end.value_) < 0; }
  // Precondition: the modulus is prime and this is no multiple of it.
  void Invert(const Scalar& modulus) { mpz_invert(value_, value_, modulus.value_); }
  void SetToProduct(const Scalar& a, const Scalar& b, const Scalar& modulus) {
    mpz_mul(value_, a.value_, b.value_);
    mpz_mod(value_, value_, modulus.value_);
  }
  Number ToNumber() const {
    std::array<unsigned char, Digest::kSize> bytes{};
    std::size_t size = 0;
    mpz_export(bytes.data(), &size, 1, 1, 1, 0, value_);
    return Number(Required(BN_bin2bn(bytes.data(), static_cast<int>(size), nullptr)));
  }

 private:
  mpz_t value_;
};

base::Bytes ToBytes(const BIGNUM* number) {
  std::string bytes(static_cast<std::size_t>(BN_num_bytes(number)), '\0');
  BN_bn2bin(number, reinterpret_cast<unsigned char*>(bytes.data()));
  return base::Bytes(std::move(bytes));
}

// OpenSSL keeps multiples of a group's generator only: so the key becomes the generator of a second group on the same
// curve.
class P256Multiples final : public PrecomputedKey {
 public:
  explicit P256Multiples(const EVP_PKEY* key)
      : curve_(Required(EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1))),
        of_key_(Required(EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1))),
        order_(ToBytes(EC_GROUP_get0_order(curve_.get()))) {
    std::array<unsigned char, 65> encoded{};  // uncompressed: 0x04, x, y
    std::size_t size = 0;
    const NumberContext numbers(Required(BN_CTX_new()));
    const Point point(Required(EC_POINT_new(curve_.get())));
    ready_ =
        EVP_PKEY_get_octet_string_param(key, OSSL_PKEY_PARAM_PUB_KEY, encoded.data(), encoded.size(), &size) == 1 &&
        EC_POINT_oct2point(curve_.get(), point.get(), encoded.data(), size, numbers.get()) == 1 &&
        EC_GROUP_set_generator(of_key_.get(), point.get(), EC_GROUP_get0_order(curve_.get()),
                               EC_GROUP_get0_cofactor(curve_.get())) == 1 &&
        Precompute(of_key_.get(), numbers.get());
  }

  bool ready() const { return ready_; }

  bool Verify(const EcdsaSignature& signature, const Digest& digest) const override {
    const Scalar r(signature.r);
    Scalar inverse(signature.s);
    if (!r.IsBetweenZeroAnd(order_) || !inverse.IsBetweenZeroAnd(order_)) return false;
    inverse.Invert(order_);
    // FIPS 186-5, section 6.4.2: r is x of the point digest/s * G + r/s * key, modulo the order.
    Scalar of_generator;
    Scalar of_key;
    of_generator.SetToProduct(Scalar(digest.view()), inverse, order_);
    of_key.SetToProduct(r, inverse, order_);
    thread_local NumberContext numbers(Required(BN_CTX_new()));  // It keeps the memory of temporary numbers.
    const Number x(Required(BN_new()));
    const Point sum(Required(EC_POINT_new(curve_.get())));
    const Point part(Required(EC_POINT_new(of_key_.get())));
    Required(EC_POINT_mul(curve_.get(), sum.get(), of_generator.ToNumber().get(), nullptr, nullptr, numbers.get()));
    Required(EC_POINT_mul(of_key_.get(), part.get(), of_key.ToNumber().get(), nullptr, nullptr, numbers.get()));
    Required(EC_POINT_add(curve_.get(), sum.get(), sum.get(), part.get(), numbers.get()));
    if (EC_POINT_is_at_infinity(curve_.get(), sum.get()) == 1) return false;
    Required(EC_POINT_get_affine_coordinates(curve_.get(), sum.get(), x.get(), nullptr, numbers.get()));
    Required(BN_nnmod(x.get(), x.get(), EC_GROUP_get0_order(curve_.get()), numbers.get()));
    return BN_cmp(x.get(), r.ToNumber().get()) == 0;
  }

 private:
  static bool Precompute(EC_GROUP* group, BN_CTX* numbers) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"  // no other function of OpenSSL 3 does it
    return EC_GROUP_precompute_mult(group, numbers) == 1 && EC_GROUP_have_precompute_mult(group) == 1;
#pragma GCC diagnostic pop
  }

  Group curve_;
  Group of_key_;
  Scalar order_;
  bool ready_ = false;
};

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
  auto made = std::make_shared<P256Multiples>(key);
  if (made->ready()) return made;
  TakeOpenSslError();
  return nullptr;
}

}  // namespace grapevine::crypto
