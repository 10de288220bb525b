#include "query/unicode.h"

#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <array>

#include "base/characters.h"

namespace grapevine::query {

using base::ByteView;

std::size_t CharacterSize(ByteView text) {
  const std::size_t size = text.size();
  return size > 0 && base::TakeCharacter(text) ? size - text.size() : 0;
}

bool BeginsCharacter(ByteView text) {
  constexpr UChar32 kJoiner = 0x200d;
  std::int32_t offset = 0;
  UChar32 character = 0;
  // NOLINTNEXTLINE(bugprone-inc-dec-in-conditions): the macro's own
  U8_NEXT(text.data(), offset, static_cast<std::int32_t>(text.size()), character);
  return character != kJoiner && !u_hasBinaryProperty(character, UCHAR_GRAPHEME_EXTEND) &&
         u_charType(character) != U_COMBINING_SPACING_MARK;
}

void AppendCharacter(std::uint32_t character, std::string& text) {
  std::array<char, U8_MAX_LENGTH> bytes{};
  std::size_t size = 0;
  U8_APPEND_UNSAFE(bytes, size, character);
  text.append(bytes.data(), size);
}

std::optional<std::uint32_t> JoinSurrogates(std::uint32_t first, std::uint32_t second) {
  if (first < 0xd800 || first >= 0xdc00 || second < 0xdc00 || second >= 0xe000) return std::nullopt;
  return 0x10000 + ((first - 0xd800) << 10) + (second - 0xdc00);
}

}  // namespace grapevine::query
