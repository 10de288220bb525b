// Characters of UTF-8 texts that others wrote. Pure functions.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace grapevine::base {

// Removes the first character from `text`, which is not empty, and returns it. If the text does not begin with valid
// UTF-8, one byte is removed and nothing is returned.
inline std::optional<char32_t> TakeCharacter(std::string_view& text) {
  const auto first = static_cast<unsigned char>(text.front());
  text.remove_prefix(1);
  if (first < 0x80) return first;
  const std::size_t following = first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3;
  if (first < 0xc0 || first > 0xf4 || text.size() < following) return std::nullopt;
  char32_t character = first & (0x3fU >> following);
  for (const char next : text.substr(0, following)) {
    if ((static_cast<unsigned char>(next) & 0xc0U) != 0x80) return std::nullopt;
    character = character << 6 | (static_cast<unsigned char>(next) & 0x3fU);
  }
  const char32_t smallest = following == 1 ? 0x80 : following == 2 ? 0x800 : 0x10000;
  if (character < smallest || character > 0x10ffff || (character >= 0xd800 && character < 0xe000)) return std::nullopt;
  text.remove_prefix(following);
  return character;
}

// Tells whether the character controls a terminal, ends a line, or changes the direction of writing.
inline bool IsControl(char32_t character) {
  return character < 0x20 || (character >= 0x7f && character < 0xa0) || character == 0x061c ||
         (character >= 0x200e && character <= 0x200f) || (character >= 0x2028 && character <= 0x202e) ||
         (character >= 0x2066 && character <= 0x2069);
}

}  // namespace grapevine::base
