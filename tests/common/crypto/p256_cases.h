// P-256 signatures made to order with OpenSSL's arithmetic, and the comparison of all our ways to verify them with
// OpenSSL's verdict. The tests and the fuzz target share it.
#pragma once

#include <openssl/bn.h>
#include <openssl/ec.h>

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "crypto/keys.h"
#include "crypto/p256_lanes.h"

namespace grapevine::crypto::testing {

// An integer of any size.
class Big {
 public:
  Big(std::uint64_t value = 0);  // NOLINT: small numbers are written as they are
  static Big FromBytes(base::ByteView big_endian);
  static Big PowerOfTwo(int exponent);
  static const Big& Prime();
  static const Big& Order();

  Big operator+(const Big& other) const;
  Big operator-(const Big& other) const;
  // These three calculate modulo the order. Precondition of Over: the divisor is no multiple of the order.
  Big Reduced() const;
  Big Times(const Big& other) const;
  Big Over(const Big& divisor) const;

  bool operator==(const Big& other) const { return BN_cmp(get(), other.get()) == 0; }
  bool operator<(const Big& other) const { return BN_cmp(get(), other.get()) < 0; }
  // The bytes are big-endian, with leading zeros only to reach `min_size`.
  std::string ToBytes(int min_size = 0) const;
  BIGNUM* get() const { return value_.get(); }

 private:
  std::shared_ptr<BIGNUM> value_;
};

using CurvePoint = std::shared_ptr<EC_POINT>;
// Returns u G + v Q; `q` may be null.
CurvePoint Combine(const Big& u, const CurvePoint& q = nullptr, const Big& v = 0);
// Returns null if the curve has no point with this x.
CurvePoint PointAt(const Big& x, bool odd_y);

// A public key in all the forms in which it can verify.
struct CaseKey {
  // Precondition: the point is not infinity.
  static std::shared_ptr<const CaseKey> Of(const CurvePoint& point);

  CurvePoint point;
  std::shared_ptr<EVP_PKEY> openssl;
  PublicKey plain;
  PublicKey precomputed;
  std::unique_ptr<const p256::Table> table;  // is null if the processor has no lanes
};
using CaseKeyPtr = std::shared_ptr<const CaseKey>;

struct SignatureCase {
  CaseKeyPtr key;
  Big r;
  Big s;
  Big digest;  // is below 2^256
};

// Returns the signature whose verification computes u G + v Q. It is valid unless that sum is infinity. Precondition:
// v is no multiple of the order.
SignatureCase CaseOfFactors(const CaseKeyPtr& key, const Big& u, const Big& v);
// Returns a signature with this r and a key of its own, whose verification computes u G + v Q = `sum`.
SignatureCase CaseOfSum(const CurvePoint& sum, const Big& r, const Big& u, const Big& v);

struct Comparison {
  std::vector<std::string> differences;  // describes each verdict that is not OpenSSL's
  std::size_t valid = 0;                 // counts the cases that OpenSSL accepts
  std::size_t left_open = 0;             // counts the cases to which lanes with tables gave no verdict
};

// Verifies the cases as one batch: with tables, without, and mixed. They go through VerifyBatch and VerifyDigest on the
// way that this process has chosen, and besides through the lanes themselves if the processor has them.
Comparison CompareWithOpenSsl(std::span<const SignatureCase> cases);

}  // namespace grapevine::crypto::testing
