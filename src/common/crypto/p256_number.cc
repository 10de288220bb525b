#include "crypto/p256_number.h"

#include <gmp.h>

#include <cstddef>
#include <vector>

namespace grapevine::crypto::p256 {

namespace {

constexpr mp_size_t kGmpLimbs = sizeof(Number) / sizeof(mp_limb_t);

const mp_limb_t* ForGmp(const Number& number) { return reinterpret_cast<const mp_limb_t*>(number.data()); }
mp_limb_t* ForGmp(Number& number) { return reinterpret_cast<mp_limb_t*>(number.data()); }

Number InverseOf(const Number& number, const Number& modulus) {
  mpz_t value;
  mpz_t prime;
  mpz_t inverse;
  mpz_init(inverse);
  mpz_invert(inverse, mpz_roinit_n(value, ForGmp(number), kGmpLimbs), mpz_roinit_n(prime, ForGmp(modulus), kGmpLimbs));
  Number result{};
  mpz_export(result.data(), nullptr, -1, sizeof result[0], 0, 0, inverse);
  mpz_clear(inverse);
  return result;
}

}  // namespace

Number FromBigEndian(base::ByteView bytes) {
  Number number{};
  for (std::size_t word = 0; !bytes.empty(); ++word) {
    const base::ByteView last = bytes.substr(bytes.size() < 8 ? 0 : bytes.size() - 8);
    number[word] = __builtin_bswap64(base::FirstWord(last)) >> (64 - 8 * last.size());
    bytes.remove_suffix(last.size());
  }
  return number;
}

bool IsLess(const Number& a, const Number& b) { return mpn_cmp(ForGmp(a), ForGmp(b), kGmpLimbs) < 0; }

Number Sum(const Number& a, const Number& b) {
  Number sum;
  mpn_add_n(ForGmp(sum), ForGmp(a), ForGmp(b), kGmpLimbs);
  return sum;
}

Number Difference(const Number& a, const Number& b) {
  Number difference;
  mpn_sub_n(ForGmp(difference), ForGmp(a), ForGmp(b), kGmpLimbs);
  return difference;
}

Number Product(const Number& a, const Number& b, const Number& modulus) {
  mp_limb_t product[2 * kGmpLimbs];
  mp_limb_t quotient[kGmpLimbs + 1];
  Number rest;
  mpn_mul_n(product, ForGmp(a), ForGmp(b), kGmpLimbs);
  mpn_tdiv_qr(quotient, ForGmp(rest), 0, product, 2 * kGmpLimbs, ForGmp(modulus), kGmpLimbs);
  return rest;
}

void InvertAll(std::span<Number> numbers, const Number& modulus) {
  std::vector<Number> before;  // before[i] is the product of the numbers before i
  before.reserve(numbers.size());
  Number product = {1};
  for (const Number& number : numbers) {
    before.push_back(product);
    product = Product(product, number, modulus);
  }
  Number inverse = InverseOf(product, modulus);  // inverts the product of the numbers up to i
  for (std::size_t i = numbers.size(); i-- > 0;) {
    const Number number = numbers[i];
    numbers[i] = Product(inverse, before[i], modulus);
    inverse = Product(inverse, number, modulus);
  }
}

}  // namespace grapevine::crypto::p256
