// Reads small, frequent messages without protobuf's objects, and without copying their fields.
//
// Pure functions, any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::wire {

// The last occurrence of each field, by number. A field that is absent is empty or zero.
struct FlatMessage {
  static constexpr std::size_t kNumbers = 8;  // Fields with higher numbers are skipped.

  std::array<base::ByteView, kNumbers> bytes{};  // parts of the input
  std::array<std::uint64_t, kNumbers> integers{};
};

// Reads a message, and does not look into the messages nested in it. The fields `strings` must be UTF-8. The errors are
// those of DecodeInto.
base::Result<FlatMessage> ReadFlat(base::ByteView message, std::initializer_list<std::uint32_t> strings = {});

}  // namespace grapevine::wire
