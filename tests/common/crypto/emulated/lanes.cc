// The product's P-256 arithmetic, with plain C++ in the place of its two AVX-512 IFMA instructions. The compiler turns
// all its other vector operations into instructions that the processor has.
#include "crypto/p256_lanes.cc"  // NOLINT(bugprone-suspicious-include)

namespace grapevine::crypto::p256 {
namespace {

__extension__ using Wide = unsigned __int128;

// These are VPMADD52LUQ and VPMADD52HUQ of Intel's manual. They ignore the upper 12 bits of both factors. Inlining them
// would triple the compile time, and the sanitizers have nothing to find in them.
#define GRAPEVINE_INSTRUCTION __attribute__((noinline, no_sanitize("address", "undefined")))
GRAPEVINE_INSTRUCTION Lanes AddLow(const Lanes& sum, const Lanes& a, const Lanes& b) {
  Lanes result = sum;
#pragma GCC unroll 8
  for (std::size_t i = 0; i < kLanes; ++i) result[i] += a[i] * b[i] & kLimbMask;
  return result;
}
GRAPEVINE_INSTRUCTION Lanes AddHigh(const Lanes& sum, const Lanes& a, const Lanes& b) {
  Lanes result = sum;
#pragma GCC unroll 8
  for (std::size_t i = 0; i < kLanes; ++i) {
    result[i] += static_cast<std::uint64_t>(Wide{a[i] & kLimbMask} * (b[i] & kLimbMask) >> 52);
  }
  return result;
}

}  // namespace
}  // namespace grapevine::crypto::p256
