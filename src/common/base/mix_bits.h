// Mixes the bits of a number. The results are part of the gossip protocol, so they must not change.
#pragma once

#include <cstdint>

namespace grapevine::base {

// This is the output function of SplitMix64: each input bit changes each output bit with probability one half.
constexpr std::uint64_t MixBits(std::uint64_t value) {
  value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
  value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
  return value ^ (value >> 31);
}

}  // namespace grapevine::base
