#include "dev/calls/shown_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/printable.h"
#include "wire/field_reader.h"

namespace grapevine::tools {

using base::ByteView;

namespace {

constexpr std::size_t kDifferenceBytes = 160;
constexpr std::size_t kBytesBeforeDifference = 50;

// Moves a position back to the start of its UTF-8 character.
std::size_t CharacterStart(ByteView text, std::size_t position) {
  constexpr std::size_t kMaxFollowingBytes = 3;
  if (position >= text.size()) return text.size();
  const std::size_t earliest = position - std::min(position, kMaxFollowingBytes);
  while (position > earliest && (static_cast<unsigned char>(text[position]) & 0xc0U) == 0x80) --position;
  return position;
}

std::string ShownBytes(ByteView bytes, std::size_t max_bytes, bool doubles_backslashes) {
  ByteView part = bytes.substr(0, CharacterStart(bytes, max_bytes));
  std::string shown;
  if (wire::IsUtf8(part)) {
    for (const char character : part) {
      if (character == '\0' || (character == '\\' && doubles_backslashes)) shown += '\\';
      shown += character == '\0' ? '0' : character;
    }
    shown = Printable(shown);
  } else {
    part = bytes.substr(0, max_bytes / 2);
    shown = "0x" + base::ToHex(part);
  }
  return part.size() == bytes.size() ? shown : fmt::format("{}... ({} bytes)", shown, bytes.size());
}

}  // namespace

std::string ShownValue(ByteView value, std::size_t max_bytes) { return ShownBytes(value, max_bytes, false); }

std::string ShownKey(ByteView key, std::size_t max_bytes) { return ShownBytes(key, max_bytes, true); }

std::pair<std::string, std::string> ShownDifference(ByteView first, ByteView second) {
  const auto equal = static_cast<std::size_t>(std::ranges::mismatch(first, second).in1 - first.begin());
  const bool is_short = std::max(first.size(), second.size()) <= kDifferenceBytes;
  const std::size_t begin = is_short ? 0 : CharacterStart(first, equal - std::min(equal, kBytesBeforeDifference));
  const auto show = [begin](ByteView value) {
    const ByteView rest = value.substr(begin);
    const ByteView part = rest.substr(0, CharacterStart(rest, kDifferenceBytes));
    const std::string shown = ShownValue(part, 2 * kDifferenceBytes);
    if (part.size() == value.size()) return "'" + shown + "'";
    return fmt::format("'{}{}{}' ({} bytes)", begin > 0 ? "..." : "", shown, part.size() < rest.size() ? "..." : "",
                       value.size());
  };
  return {show(first), show(second)};
}

}  // namespace grapevine::tools
