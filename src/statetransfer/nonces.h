// Two parts of a node ask other peers for blocks: state transfer and the agreement check. The nonce, which an answer
// repeats, tells which part the answer is for.
#pragma once

#include <cstdint>

#include "base/random.h"

namespace grapevine::statetransfer {

inline constexpr std::uint64_t kComparisonBit = std::uint64_t{1} << 63;

inline std::uint64_t TransferNonce(base::Random& random) { return random.Next() & ~kComparisonBit; }
inline std::uint64_t ComparisonNonce(base::Random& random) { return random.Next() | kComparisonBit; }
inline bool IsComparisonNonce(std::uint64_t nonce) { return (nonce & kComparisonBit) != 0; }

}  // namespace grapevine::statetransfer
