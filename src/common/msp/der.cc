#include "msp/der.h"

#include <cstddef>

namespace grapevine::msp {
namespace {

constexpr unsigned char kHighTagNumber = 0x1f;

unsigned char ByteAt(base::ByteView bytes, std::size_t index) { return static_cast<unsigned char>(bytes[index]); }

}  // namespace

std::optional<DerElement> TakeDer(base::ByteView& input) {
  if (input.size() < 2 || (ByteAt(input, 0) & kHighTagNumber) == kHighTagNumber) return std::nullopt;
  std::size_t header = 2;
  std::size_t length = ByteAt(input, 1);
  if (length >= 0x80) {
    const std::size_t count = length & 0x7f;
    if (count == 0 || count > 4 || input.size() < 2 + count || ByteAt(input, 2) == 0) return std::nullopt;
    length = 0;
    for (std::size_t i = 0; i < count; ++i) length = length << 8 | ByteAt(input, 2 + i);
    if (length < 0x80) return std::nullopt;
    header += count;
  }
  if (input.size() - header < length) return std::nullopt;
  const DerElement element{ByteAt(input, 0), input.substr(header, length), input.substr(0, header + length)};
  input.remove_prefix(header + length);
  return element;
}

}  // namespace grapevine::msp
