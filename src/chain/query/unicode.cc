#include "query/unicode.h"

#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <cstdint>

namespace grapevine::query {

using base::ByteView;

bool BeginsCharacter(ByteView text) {
  constexpr UChar32 kJoiner = 0x200d;
  std::int32_t offset = 0;
  UChar32 character = 0;
  // NOLINTNEXTLINE(bugprone-inc-dec-in-conditions): the macro's own
  U8_NEXT(text.data(), offset, static_cast<std::int32_t>(text.size()), character);
  return character != kJoiner && !u_hasBinaryProperty(character, UCHAR_GRAPHEME_EXTEND) &&
         u_charType(character) != U_COMBINING_SPACING_MARK;
}

}  // namespace grapevine::query
