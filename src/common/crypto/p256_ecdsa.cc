#include "crypto/p256_ecdsa.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/obj_mac.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "crypto/openssl_error.h"

namespace grapevine::crypto::p256 {

namespace {

bool IsInRange(const Number& number) { return number != Number{} && IsLess(number, kOrder); }

// Tells whether x modulo n is r. As x < p < 2 n, x is then r or, if that is below p, r + n.
bool Matches(const Fraction& x, const Number& r) {
  if (Product(r, x.denominator, kPrime) == x.numerator) return true;
  return IsLess(r, Difference(kPrime, kOrder)) && Product(Sum(r, kOrder), x.denominator, kPrime) == x.numerator;
}

// A signature is valid if r matches the x of (digest / s) G + (r / s) key.
void VerifyInRange(std::span<Check* const> checks) {
  if (checks.empty()) return;
  std::vector<Number> inverses;
  inverses.reserve(checks.size());
  for (const Check* check : checks) inverses.push_back(check->s);
  InvertAll(inverses, kOrder);
  for (std::size_t first = 0; first < checks.size(); first += kLanes) {
    const std::size_t count = std::min(kLanes, checks.size() - first);
    std::array<Combination, kLanes> sums;
    for (std::size_t lane = 0; lane < count; ++lane) {
      const Check& check = *checks[first + lane];
      const Number& inverse = inverses[first + lane];
      sums[lane] = {Product(check.digest, inverse, kOrder), Product(check.r, inverse, kOrder), check.key, check.table};
    }
    for (std::size_t spare = count; spare < kLanes; ++spare) sums[spare] = sums[0];
    const std::array<Fraction, kLanes> x = XOfSums(sums);
    for (std::size_t lane = 0; lane < count; ++lane) {
      Check& check = *checks[first + lane];
      if (x[lane].denominator != Number{}) check.valid = Matches(x[lane], check.r);
    }
  }
}

}  // namespace

std::optional<Point> PointOf(const EVP_PKEY* key) {
  std::array<char, 64> curve{};
  std::array<unsigned char, 65> encoded{};  // 0x04, x, y
  std::size_t size = 0;
  if (EVP_PKEY_get_group_name(key, curve.data(), curve.size(), nullptr) != 1 ||
      std::string_view(curve.data()) != SN_X9_62_prime256v1 ||
      EVP_PKEY_get_octet_string_param(key, OSSL_PKEY_PARAM_ENCODED_PUBLIC_KEY, encoded.data(), encoded.size(), &size) !=
          1 ||
      size != encoded.size() || encoded[0] != 0x04) {
    TakeOpenSslError();
    return std::nullopt;
  }
  const base::ByteView bytes(reinterpret_cast<const char*>(encoded.data()), size);
  return Point{FromBigEndian(bytes.substr(1, sizeof(Number))), FromBigEndian(bytes.substr(1 + sizeof(Number)))};
}

Check MakeCheck(const Point& key, const Table* table, const EcdsaSignature& signature, const Digest& digest) {
  if (signature.r.size() > sizeof(Number) || signature.s.size() > sizeof(Number)) return {.valid = false};
  return {&key, table, FromBigEndian(signature.r), FromBigEndian(signature.s), FromBigEndian(digest.view())};
}

void Verify(std::span<Check> checks) {
  std::vector<Check*> with_table;
  std::vector<Check*> without_table;
  for (Check& check : checks) {
    if (!IsInRange(check.r) || !IsInRange(check.s)) {
      check.valid = false;
    } else {
      (check.table != nullptr ? with_table : without_table).push_back(&check);
    }
  }
  if (without_table.size() % kLanes == 1) without_table.pop_back();
  VerifyInRange(with_table);
  VerifyInRange(without_table);
}

}  // namespace grapevine::crypto::p256
