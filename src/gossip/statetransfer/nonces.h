// Two parts of a node ask other peers for blocks: state transfer and the agreement check. The nonce, which an answer
// repeats, tells which part the answer is for.
#pragma once

#include <cstdint>

#include "base/random.h"

namespace grapevine::statetransfer {

inline constexpr std::uint64_t kComparisonBit = std::uint64_t{1} << 63;
// This upper half of a nonce, with or without kComparisonBit, tells a Grapevine peer to leave out the blocks' private
// data. The random nonces of Fabric's peers have it once in 2^31 requests, and the requester then pulls that data.
inline constexpr std::uint64_t kBlocksOnlyMark = 0x40a1'b10cULL << 32;

inline std::uint64_t TransferNonce(base::Random& random) { return random.Next() & ~kComparisonBit; }
inline std::uint64_t BlocksOnlyNonce(base::Random& random) { return kBlocksOnlyMark | random.Next() >> 32; }
inline std::uint64_t ComparisonNonce(base::Random& random) { return kComparisonBit | BlocksOnlyNonce(random); }
inline bool IsComparisonNonce(std::uint64_t nonce) { return (nonce & kComparisonBit) != 0; }
inline bool WantsBlocksOnly(std::uint64_t nonce) { return (nonce & ~kComparisonBit) >> 32 == kBlocksOnlyMark >> 32; }

}  // namespace grapevine::statetransfer
