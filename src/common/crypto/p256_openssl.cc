#include "crypto/p256_openssl.h"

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

namespace grapevine::crypto {

namespace {

using BigNumber = OpenSslPointer<BIGNUM, BN_free>;
using EcPoint = OpenSslPointer<EC_POINT, EC_POINT_free>;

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
  BigNumber ToNumber() const {
    std::array<unsigned char, Digest::kSize> bytes{};
    std::size_t size = 0;
    mpz_export(bytes.data(), &size, 1, 1, 1, 0, value_);
    return BigNumber(Required(BN_bin2bn(bytes.data(), static_cast<int>(size), nullptr)));
  }

 private:
  mpz_t value_;
};

base::Bytes ToBytes(const BIGNUM* number) {
  std::string bytes(static_cast<std::size_t>(BN_num_bytes(number)), '\0');
  BN_bn2bin(number, reinterpret_cast<unsigned char*>(bytes.data()));
  return base::Bytes(std::move(bytes));
}

struct P256Curve {
  // It is never destroyed, because OpenSSL may have ended before.
  static const P256Curve& Instance() {
    static const auto* const kInstance = new P256Curve();
    return *kInstance;
  }

  const EC_GROUP* group = Required(EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1));
  Scalar order{ToBytes(EC_GROUP_get0_order(group))};
};

const EC_GROUP* P256Group() { return P256Curve::Instance().group; }

// Each thread keeps the memory of its temporary numbers.
BN_CTX* TemporaryNumbers() {
  thread_local OpenSslPointer<BN_CTX, BN_CTX_free> numbers(Required(BN_CTX_new()));
  return numbers.get();
}

// Returns null if the point is not on the curve.
EcPoint DecodeP256Point(base::ByteView encoded) {
  EcPoint point(Required(EC_POINT_new(P256Group())));
  const auto* const octets = reinterpret_cast<const unsigned char*>(encoded.data());
  if (EC_POINT_oct2point(P256Group(), point.get(), octets, encoded.size(), TemporaryNumbers()) == 1) return point;
  TakeOpenSslError();
  return nullptr;
}

// Follows FIPS 186-5, section 6.4.2: r is x of the point digest/s * G + r/s * key, modulo the order.
// combine(sum, u, v) sets `sum` to u * G + v * key.
template <typename Combine>
bool IsP256Signature(const EcdsaSignature& signature, const Digest& digest, Combine combine) {
  const P256Curve& curve = P256Curve::Instance();
  const Scalar r(signature.r);
  Scalar inverse(signature.s);
  if (!r.IsBetweenZeroAnd(curve.order) || !inverse.IsBetweenZeroAnd(curve.order)) return false;
  inverse.Invert(curve.order);
  Scalar of_generator;
  Scalar of_key;
  of_generator.SetToProduct(Scalar(digest.view()), inverse, curve.order);
  of_key.SetToProduct(r, inverse, curve.order);
  const EcPoint sum(Required(EC_POINT_new(curve.group)));
  combine(sum.get(), of_generator.ToNumber().get(), of_key.ToNumber().get());
  if (EC_POINT_is_at_infinity(curve.group, sum.get()) == 1) return false;
  const BigNumber x(Required(BN_new()));
  Required(EC_POINT_get_affine_coordinates(curve.group, sum.get(), x.get(), nullptr, TemporaryNumbers()));
  Required(BN_nnmod(x.get(), x.get(), EC_GROUP_get0_order(curve.group), TemporaryNumbers()));
  return BN_cmp(x.get(), r.ToNumber().get()) == 0;
}

// OpenSSL keeps multiples of a group's generator only: so the key becomes the generator of a second group on the same
// curve.
class P256Multiples final : public PrecomputedKey {
 public:
  bool Precompute(const EC_POINT* key) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"  // no other function of OpenSSL 3 does it
    return EC_GROUP_set_generator(of_key_.get(), key, EC_GROUP_get0_order(P256Group()),
                                  EC_GROUP_get0_cofactor(P256Group())) == 1 &&
           EC_GROUP_precompute_mult(of_key_.get(), TemporaryNumbers()) == 1 &&
           EC_GROUP_have_precompute_mult(of_key_.get()) == 1;
#pragma GCC diagnostic pop
  }

  bool Verify(const EcdsaSignature& signature, const Digest& digest) const override {
    return IsP256Signature(signature, digest, [this](EC_POINT* sum, const BIGNUM* u, const BIGNUM* v) {
      const EcPoint part(Required(EC_POINT_new(of_key_.get())));
      Required(EC_POINT_mul(P256Group(), sum, u, nullptr, nullptr, TemporaryNumbers()));
      Required(EC_POINT_mul(of_key_.get(), part.get(), v, nullptr, nullptr, TemporaryNumbers()));
      Required(EC_POINT_add(P256Group(), sum, sum, part.get(), TemporaryNumbers()));
    });
  }

 private:
  OpenSslPointer<EC_GROUP, EC_GROUP_free> of_key_{Required(EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1))};
};

}  // namespace

bool IsP256Point(base::ByteView point) { return point.starts_with('\x04') && DecodeP256Point(point) != nullptr; }

bool VerifyWithP256Point(base::ByteView point, const EcdsaSignature& signature, const Digest& digest) {
  return IsP256Signature(signature, digest, [&](EC_POINT* sum, const BIGNUM* u, const BIGNUM* v) {
    const EcPoint key = DecodeP256Point(point);
    Required(EC_POINT_mul(P256Group(), sum, u, Required(key.get()), v, TemporaryNumbers()));
  });
}

std::shared_ptr<const PrecomputedKey> PrecomputeWithOpenSsl(const EVP_PKEY* key) {
  std::array<unsigned char, 65> encoded{};  // uncompressed: 0x04, x, y
  std::size_t size = 0;
  if (EVP_PKEY_get_octet_string_param(key, OSSL_PKEY_PARAM_PUB_KEY, encoded.data(), encoded.size(), &size) == 1) {
    const EcPoint point = DecodeP256Point({reinterpret_cast<const char*>(encoded.data()), size});
    auto made = std::make_shared<P256Multiples>();
    if (point != nullptr && made->Precompute(point.get())) return made;
  }
  TakeOpenSslError();
  return nullptr;
}

}  // namespace grapevine::crypto
