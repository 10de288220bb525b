// Arithmetic modulo the prime p of P-256 on eight numbers at once, with AVX-512 IFMA. Internal to the library; only
// p256_lanes.cc includes it.
//
// A number has five limbs of 52 bits, and each limb is one lane of a 512-bit register. Numbers are in Montgomery form:
// a is held as a R modulo p, with R = 2^260. They are not fully reduced: anything from 0 to below 16 p fits, and
// callers note the bound of each value. A number is *carried* if all its limbs lie in [0, 2^52). Only +, - and
// TimesPrime give numbers that are not carried, and only these and Carry take them.
//
// The program has to run on processors without AVX-512. No compiler flag enables it, therefore: each function that may
// use it is marked, and has internal linkage, so that the linker cannot choose it for another caller.
//
// Tests define GRAPEVINE_EMULATED_LANES, and AddLow and AddHigh in plain C++, to run this code on any processor.
#pragma once

#if defined(__x86_64__) || defined(GRAPEVINE_EMULATED_LANES)

#include <cstdint>

#include "crypto/p256_number.h"

#ifdef GRAPEVINE_EMULATED_LANES
#define GRAPEVINE_IFMA
#else
#include <immintrin.h>
#define GRAPEVINE_IFMA __attribute__((target("avx512f,avx512ifma")))
#endif
#if defined(__OPTIMIZE__) && !defined(GRAPEVINE_EMULATED_LANES)
#define GRAPEVINE_IFMA_INLINE GRAPEVINE_IFMA __attribute__((always_inline)) inline
#else
#define GRAPEVINE_IFMA_INLINE GRAPEVINE_IFMA inline
#endif

namespace grapevine::crypto::p256 {
namespace {

using Lanes = std::uint64_t __attribute__((vector_size(64)));
using SignedLanes = std::int64_t __attribute__((vector_size(64)));

inline constexpr std::uint64_t kLimbMask = (std::uint64_t{1} << 52) - 1;
inline constexpr std::uint64_t kPrimeLimbs[5] = {kLimbMask, 0xfffffffffff, 0, 0x1000000000, 0xffffffff0000};
// R modulo p, which is 16 (2^256 - p), stands for 1.
inline constexpr Number kMontgomeryOne = {0x10, 0xfffffff000000000, 0xffffffffffffffff, 0xfffffffef};

struct alignas(64) Element {
  Lanes limb[5];
};

GRAPEVINE_IFMA_INLINE Lanes Broadcast(std::uint64_t value) { return Lanes{} + value; }

// These two add the low or the high half of the product of the low 52 bits of a and b.
#ifdef GRAPEVINE_EMULATED_LANES
Lanes AddLow(const Lanes& sum, const Lanes& a, const Lanes& b);
Lanes AddHigh(const Lanes& sum, const Lanes& a, const Lanes& b);
#else
GRAPEVINE_IFMA_INLINE Lanes AddLow(Lanes sum, Lanes a, Lanes b) {
  return Lanes(_mm512_madd52lo_epu64(__m512i(sum), __m512i(a), __m512i(b)));
}
GRAPEVINE_IFMA_INLINE Lanes AddHigh(Lanes sum, Lanes a, Lanes b) {
  return Lanes(_mm512_madd52hi_epu64(__m512i(sum), __m512i(a), __m512i(b)));
}
#endif

// Sums and differences are taken limb by limb; a limb may become negative, in two's complement.
GRAPEVINE_IFMA_INLINE Element operator+(Element a, const Element& b) {
#pragma GCC unroll 5
  for (int i = 0; i < 5; ++i) a.limb[i] += b.limb[i];
  return a;
}
GRAPEVINE_IFMA_INLINE Element operator-(Element a, const Element& b) {
#pragma GCC unroll 5
  for (int i = 0; i < 5; ++i) a.limb[i] -= b.limb[i];
  return a;
}
// Adding a multiple of p keeps a difference from becoming negative.
GRAPEVINE_IFMA_INLINE Element TimesPrime(std::uint64_t factor) {
  Element multiple;
#pragma GCC unroll 5
  for (int i = 0; i < 5; ++i) multiple.limb[i] = Broadcast(factor * kPrimeLimbs[i]);
  return multiple;
}

// Carries a value in [0, 16 p). If the value is negative, so is the last limb of the result.
GRAPEVINE_IFMA_INLINE Element Carry(Element a) {
#pragma GCC unroll 4
  for (int i = 0; i < 4; ++i) {
    a.limb[i + 1] += Lanes(SignedLanes(a.limb[i]) >> 52);
    a.limb[i] &= kLimbMask;
  }
  return a;
}

// Takes a in the lanes where `condition` is not zero, and b in the others.
GRAPEVINE_IFMA_INLINE Element Select(Lanes condition, const Element& a, Element b) {
#pragma GCC unroll 5
  for (int i = 0; i < 5; ++i) b.limb[i] = condition != 0 ? a.limb[i] : b.limb[i];
  return b;
}

// Subtracts q p, where q = floor(a / 2^256) < 16. The result is below 2^256 + 2^228 < 2 p.
GRAPEVINE_IFMA_INLINE Element Shrink(Element a) {
  const Lanes q = a.limb[4] >> 48;
  a.limb[4] += (q << 16) - (q << 48);  // 2^224 - 2^256
  a.limb[3] -= q << 36;                // -2^192
  a.limb[1] -= q << 44;                // -2^96
  a.limb[0] += q;
  return Carry(a);
}

// Reduces a < 2 p to below p.
GRAPEVINE_IFMA_INLINE Element Canonical(const Element& a) {
  const Element less = Carry(a - TimesPrime(1));
  return Select(less.limb[4] >> 63, a, less);
}

// A sum of products that is not reduced: its value is the sum of (low[i] + high[i]) 2^(52 i). The halves are kept apart
// so that fewer instructions wait for each other. A column gets fewer than 32 summands of 52 bits, and cannot overflow.
struct alignas(64) Columns {
  Lanes low[10];
  Lanes high[10];
};

GRAPEVINE_IFMA_INLINE void AddProduct(Columns& columns, const Element& a, const Element& b) {
#pragma GCC unroll 5
  for (int i = 0; i < 5; ++i) {
#pragma GCC unroll 5
    for (int j = 0; j < 5; ++j) {
      columns.low[i + j] = AddLow(columns.low[i + j], a.limb[i], b.limb[j]);
      columns.high[i + j + 1] = AddHigh(columns.high[i + j + 1], a.limb[i], b.limb[j]);
    }
  }
}

// Montgomery's reduction turns t into (t + q p) / R with q < R. As R > 16 p, t < k p^2 gives less than (k / 16 + 1) p.
//
// The factor that clears a limb is the limb itself, because p = -1 modulo 2^52. The three low limbs of p together are
// 2^96 - 1 = 2^44 2^52 - 1: the -1 clears the limb and leaves its carry.
GRAPEVINE_IFMA_INLINE Element Reduce(const Columns& columns) {
  Lanes t[10];
#pragma GCC unroll 10
  for (int i = 0; i < 10; ++i) t[i] = columns.low[i] + columns.high[i];
#pragma GCC unroll 5
  for (int i = 0; i < 5; ++i) {
    const Lanes q = t[i];  // AddLow and AddHigh look at its low 52 bits only
    t[i + 1] = AddLow(t[i + 1], q, Broadcast(std::uint64_t{1} << 44)) + (q >> 52);
    t[i + 2] = AddHigh(t[i + 2], q, Broadcast(std::uint64_t{1} << 44));
    t[i + 3] = AddLow(t[i + 3], q, Broadcast(kPrimeLimbs[3]));
    t[i + 4] = AddHigh(t[i + 4], q, Broadcast(kPrimeLimbs[3]));
    t[i + 4] = AddLow(t[i + 4], q, Broadcast(kPrimeLimbs[4]));
    t[i + 5] = AddHigh(t[i + 5], q, Broadcast(kPrimeLimbs[4]));
  }
  return Carry({{t[5], t[6], t[7], t[8], t[9]}});
}

// If a <= i p and b <= j p, the product is below (i j / 16 + 1) p.
GRAPEVINE_IFMA_INLINE Element Multiply(const Element& a, const Element& b) {
  Columns columns{};
  AddProduct(columns, a, b);
  return Reduce(columns);
}

// Computes a b + c d with one reduction.
GRAPEVINE_IFMA_INLINE Element SumOfProducts(const Element& a, const Element& b, const Element& c, const Element& d) {
  Columns columns{};
  AddProduct(columns, a, b);
  AddProduct(columns, c, d);
  return Reduce(columns);
}

// Equals Multiply(a, a), but computes each product of two different limbs once and doubles it.
GRAPEVINE_IFMA_INLINE Element Square(const Element& a) {
  Columns mixed{};
#pragma GCC unroll 5
  for (int i = 0; i < 5; ++i) {
#pragma GCC unroll 5
    for (int j = 0; j < 5; ++j) {
      if (j <= i) continue;
      mixed.low[i + j] = AddLow(mixed.low[i + j], a.limb[i], a.limb[j]);
      mixed.high[i + j + 1] = AddHigh(mixed.high[i + j + 1], a.limb[i], a.limb[j]);
    }
  }
  Columns columns{};
#pragma GCC unroll 10
  for (int i = 0; i < 10; ++i) {
    const Lanes twice = (mixed.low[i] + mixed.high[i]) << 1;
    const Lanes limb = a.limb[i / 2];
    columns.low[i] = i % 2 == 0 ? AddLow(twice, limb, limb) : AddHigh(twice, limb, limb);
  }
  return Reduce(columns);
}

// These two convert between limbs and four words of 64 bits. ToWords needs a < 2^256.
GRAPEVINE_IFMA_INLINE Element FromWords(const Lanes* words) {
  return {{words[0] & kLimbMask, (words[0] >> 52 | words[1] << 12) & kLimbMask,
           (words[1] >> 40 | words[2] << 24) & kLimbMask, (words[2] >> 28 | words[3] << 36) & kLimbMask,
           words[3] >> 16}};
}
GRAPEVINE_IFMA_INLINE void ToWords(const Element& a, Lanes* words) {
  words[0] = a.limb[0] | a.limb[1] << 52;
  words[1] = a.limb[1] >> 12 | a.limb[2] << 40;
  words[2] = a.limb[2] >> 24 | a.limb[3] << 28;
  words[3] = a.limb[3] >> 36 | a.limb[4] << 16;
}

GRAPEVINE_IFMA_INLINE Element One() {
  const Lanes words[4] = {Broadcast(kMontgomeryOne[0]), Broadcast(kMontgomeryOne[1]), Broadcast(kMontgomeryOne[2]),
                          Broadcast(kMontgomeryOne[3])};
  return FromWords(words);
}

// Transposes a matrix of eight by eight words. Each round rotates the six bits of (row, column) by one.
GRAPEVINE_IFMA_INLINE void Transpose(Lanes* rows) {
#pragma GCC unroll 3
  for (int round = 0; round < 3; ++round) {
    const Lanes before[8] = {rows[0], rows[1], rows[2], rows[3], rows[4], rows[5], rows[6], rows[7]};
#pragma GCC unroll 4
    for (int i = 0; i < 4; ++i) {
      rows[i + i] = __builtin_shufflevector(before[i], before[i + 4], 0, 8, 1, 9, 2, 10, 3, 11);
      rows[i + i + 1] = __builtin_shufflevector(before[i], before[i + 4], 4, 12, 5, 13, 6, 14, 7, 15);
    }
  }
}

}  // namespace
}  // namespace grapevine::crypto::p256

#endif
