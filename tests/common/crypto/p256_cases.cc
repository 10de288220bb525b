#include "crypto/p256_cases.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/obj_mac.h>
#include <openssl/x509.h>

#include <algorithm>
#include <cstring>
#include <stdexcept>

#include "crypto/der.h"
#include "crypto/p256_ecdsa.h"
#include "crypto/verify_batch.h"

namespace grapevine::crypto::testing {
namespace {

void MustSucceed(bool succeeded) {
  if (!succeeded) throw std::runtime_error("OpenSSL cannot calculate a test case");
}

const EC_GROUP* Curve() {
  static const EC_GROUP* const kCurve = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
  return kCurve;
}

BN_CTX* Scratch() {
  static BN_CTX* const kScratch = BN_CTX_new();
  return kScratch;
}

Big CopyOf(const BIGNUM* number) {
  Big copy;
  MustSucceed(BN_copy(copy.get(), number) != nullptr);
  return copy;
}

const unsigned char* Unsigned(base::ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

EcdsaSignature SignatureOf(const SignatureCase& of) { return {of.r.ToBytes(), of.s.ToBytes()}; }

Digest DigestOf(const SignatureCase& of) {
  Digest digest;
  std::memcpy(digest.data(), of.digest.ToBytes(Digest::kSize).data(), Digest::kSize);
  return digest;
}

bool OpenSslAccepts(const SignatureCase& of) {
  const std::string der = EncodeEcdsaSignature(SignatureOf(of));
  const std::shared_ptr<EVP_PKEY_CTX> context(EVP_PKEY_CTX_new(of.key->openssl.get(), nullptr), EVP_PKEY_CTX_free);
  MustSucceed(EVP_PKEY_verify_init(context.get()) == 1);
  const int verdict = EVP_PKEY_verify(context.get(), Unsigned(der), der.size(), DigestOf(of).data(), Digest::kSize);
  ERR_clear_error();
  return verdict == 1;
}

// Which keys of a batch come with their table.
enum class Tables { kAll, kNone, kSome };
bool HasTable(Tables tables, std::size_t index) {
  return tables == Tables::kAll || (tables == Tables::kSome && index % 3 == 0);
}

class Comparer {
 public:
  explicit Comparer(std::span<const SignatureCase> cases) : cases_(cases) {
    for (const SignatureCase& one : cases) accepted_.push_back(OpenSslAccepts(one));
    result_.valid = static_cast<std::size_t>(std::ranges::count(accepted_, true));
  }

  void CompareLanes(Tables tables) {
    std::vector<p256::Check> checks;
    for (std::size_t i = 0; i < cases_.size(); ++i) {
      const CaseKey& key = *cases_[i].key;
      checks.push_back(p256::MakeCheck(*key.plain.p256_point(), HasTable(tables, i) ? key.table.get() : nullptr,
                                       SignatureOf(cases_[i]), DigestOf(cases_[i])));
    }
    p256::Verify(checks);
    for (std::size_t i = 0; i < cases_.size(); ++i) {
      if (checks[i].valid) Expect(*checks[i].valid == accepted_[i], "lanes", i);
      if (!checks[i].valid && tables == Tables::kAll) ++result_.left_open;
    }
  }

  // Fabric refuses a high s. Its opposite has the same verdict in ECDSA, and is checked as well.
  void CompareBatch(Tables tables) {
    std::vector<std::string> signatures;
    signatures.reserve(2 * cases_.size());
    std::vector<DigestCheck> checks;
    std::vector<std::pair<std::size_t, bool>> expected;
    const auto add = [&](std::size_t i, const Big& s, bool valid) {
      const CaseKey& key = *cases_[i].key;
      signatures.push_back(EncodeEcdsaSignature({cases_[i].r.ToBytes(), s.ToBytes()}));
      checks.push_back(
          {HasTable(tables, i) ? &key.precomputed : &key.plain, signatures.back(), DigestOf(cases_[i]), !valid});
      expected.emplace_back(i, valid);
    };
    for (std::size_t i = 0; i < cases_.size(); ++i) {
      const Big& s = cases_[i].s;
      const bool is_low = s + s < Big::Order();
      add(i, s, is_low && accepted_[i]);
      if (!is_low && s < Big::Order()) add(i, Big::Order() - s, accepted_[i]);
    }
    VerifyBatch(checks);
    for (std::size_t k = 0; k < checks.size(); ++k) {
      const auto [i, valid] = expected[k];
      Expect(checks[k].valid == valid, "VerifyBatch", i);
      if (tables != Tables::kAll) continue;
      Expect(checks[k].key->VerifyDigest(checks[k].signature, checks[k].digest).has_value() == valid, "VerifyDigest",
             i);
    }
    if (ERR_peek_error() != 0) result_.differences.emplace_back("an error stays in OpenSSL's queue");
  }

  const Comparison& result() const { return result_; }

 private:
  void Expect(bool agrees, const std::string& way, std::size_t i) {
    if (agrees) return;
    const SignatureCase& one = cases_[i];
    result_.differences.push_back(way + ": key " + base::ToHex(one.key->plain.spki_der()) + ", r " +
                                  base::ToHex(one.r.ToBytes()) + ", s " + base::ToHex(one.s.ToBytes()) + ", digest " +
                                  DigestOf(one).ToHex() + "; OpenSSL " + (accepted_[i] ? "accepts" : "refuses"));
  }

  std::span<const SignatureCase> cases_;
  std::vector<bool> accepted_;
  Comparison result_;
};

}  // namespace

Big::Big(std::uint64_t value) : value_(BN_new(), BN_free) { MustSucceed(BN_set_word(get(), value) == 1); }

Big Big::FromBytes(base::ByteView big_endian) {
  Big number;
  MustSucceed(BN_bin2bn(Unsigned(big_endian), static_cast<int>(big_endian.size()), number.get()) != nullptr);
  return number;
}

Big Big::PowerOfTwo(int exponent) {
  Big power;
  MustSucceed(BN_set_bit(power.get(), exponent) == 1);
  return power;
}

const Big& Big::Prime() {
  static const Big kPrime = CopyOf(EC_GROUP_get0_field(Curve()));
  return kPrime;
}

const Big& Big::Order() {
  static const Big kOrder = CopyOf(EC_GROUP_get0_order(Curve()));
  return kOrder;
}

Big Big::operator+(const Big& other) const {
  Big sum;
  MustSucceed(BN_add(sum.get(), get(), other.get()) == 1);
  return sum;
}

Big Big::operator-(const Big& other) const {
  Big difference;
  MustSucceed(BN_sub(difference.get(), get(), other.get()) == 1);
  return difference;
}

Big Big::Reduced() const { return Times(1); }

Big Big::Times(const Big& other) const {
  Big product;
  MustSucceed(BN_mod_mul(product.get(), get(), other.get(), Order().get(), Scratch()) == 1);
  return product;
}

Big Big::Over(const Big& divisor) const {
  const Big inverse;
  MustSucceed(BN_mod_inverse(inverse.get(), divisor.get(), Order().get(), Scratch()) != nullptr);
  return Times(inverse);
}

std::string Big::ToBytes(int min_size) const {
  const int size = std::max(min_size, BN_num_bytes(get()));
  std::string bytes(static_cast<std::size_t>(size), '\0');
  BN_bn2binpad(get(), reinterpret_cast<unsigned char*>(bytes.data()), size);
  return bytes;
}

CurvePoint Combine(const Big& u, const CurvePoint& q, const Big& v) {
  CurvePoint sum(EC_POINT_new(Curve()), EC_POINT_free);
  MustSucceed(
      EC_POINT_mul(Curve(), sum.get(), u.Reduced().get(), q.get(), q ? v.Reduced().get() : nullptr, Scratch()) == 1);
  return sum;
}

CurvePoint PointAt(const Big& x, bool odd_y) {
  CurvePoint point(EC_POINT_new(Curve()), EC_POINT_free);
  if (EC_POINT_set_compressed_coordinates(Curve(), point.get(), x.get(), odd_y ? 1 : 0, Scratch()) == 1) return point;
  ERR_clear_error();
  return nullptr;
}

CaseKeyPtr CaseKey::Of(const CurvePoint& point) {
  // This is a SubjectPublicKeyInfo of P-256 up to its point.
  std::string der = base::FromHex("3059301306072a8648ce3d020106082a8648ce3d030107034200").value();
  unsigned char encoded[65];
  MustSucceed(EC_POINT_point2oct(Curve(), point.get(), POINT_CONVERSION_UNCOMPRESSED, encoded, sizeof encoded,
                                 Scratch()) == sizeof encoded);
  der.append(reinterpret_cast<const char*>(encoded), sizeof encoded);
  const unsigned char* next = Unsigned(der);
  const PublicKey plain = PublicKey::FromSpkiDer(der).value();
  return std::make_shared<const CaseKey>(
      CaseKey{.point = point,
              .openssl = {d2i_PUBKEY(nullptr, &next, static_cast<long>(der.size())), EVP_PKEY_free},
              .plain = plain,
              .precomputed = plain.Precomputed(),
              .table = p256::HasLanes() ? p256::MakeTable(*plain.p256_point()) : nullptr});
}

SignatureCase CaseOfFactors(const CaseKeyPtr& key, const Big& u, const Big& v) {
  const CurvePoint sum = Combine(u, key->point, v);
  const Big x = 1;  // stays if the sum is infinity
  if (EC_POINT_is_at_infinity(Curve(), sum.get()) == 0) {
    MustSucceed(EC_POINT_get_affine_coordinates(Curve(), sum.get(), x.get(), nullptr, Scratch()) == 1);
  }
  const Big s = x.Over(v);
  return {key, x.Reduced(), s, u.Times(s)};
}

SignatureCase CaseOfSum(const CurvePoint& sum, const Big& r, const Big& u, const Big& v) {
  const Big s = r.Over(v);
  return {CaseKey::Of(Combine((Big() - u).Over(v), sum, Big(1).Over(v))), r, s, u.Times(s)};
}

Comparison CompareWithOpenSsl(std::span<const SignatureCase> cases) {
  Comparer comparer(cases);
  for (const Tables tables : {Tables::kAll, Tables::kNone, Tables::kSome}) {
    if (p256::HasLanes()) comparer.CompareLanes(tables);
    comparer.CompareBatch(tables);
  }
  return comparer.result();
}

}  // namespace grapevine::crypto::testing
