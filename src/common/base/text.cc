#include "base/text.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace grapevine::base {
namespace {

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr std::string_view kLittleEndianMark = "\xff\xfe";
constexpr std::string_view kBigEndianMark = "\xfe\xff";
constexpr char32_t kReplacement = 0xfffd;

void AppendUtf8(char32_t point, std::string& text) {
  const auto add = [&](char32_t byte) { text += static_cast<char>(byte); };
  if (point < 0x80) return add(point);
  if (point < 0x800) {
    add(0xc0 | point >> 6);
  } else if (point < 0x10000) {
    add(0xe0 | point >> 12);
    add(0x80 | (point >> 6 & 0x3f));
  } else {
    add(0xf0 | point >> 18);
    add(0x80 | (point >> 12 & 0x3f));
    add(0x80 | (point >> 6 & 0x3f));
  }
  add(0x80 | (point & 0x3f));
}

bool IsHighSurrogate(char32_t unit) { return unit >= 0xd800 && unit < 0xdc00; }
bool IsLowSurrogate(char32_t unit) { return unit >= 0xdc00 && unit < 0xe000; }

std::string FromUtf16(std::string_view bytes, bool big_endian) {
  const auto unit_at = [&](std::size_t i) -> char32_t {
    const char32_t first = static_cast<unsigned char>(bytes[i]);
    const char32_t second = static_cast<unsigned char>(bytes[i + 1]);
    return big_endian ? first << 8U | second : second << 8U | first;
  };
  std::string text;
  for (std::size_t i = 0; i + 1 < bytes.size(); i += 2) {
    const char32_t unit = unit_at(i);
    if (IsHighSurrogate(unit) && i + 3 < bytes.size() && IsLowSurrogate(unit_at(i + 2))) {
      AppendUtf8(0x10000 + ((unit - 0xd800) << 10) + (unit_at(i + 2) - 0xdc00), text);
      i += 2;
    } else {
      AppendUtf8(IsHighSurrogate(unit) || IsLowSurrogate(unit) ? kReplacement : unit, text);
    }
  }
  return text;
}

}  // namespace

std::string DecodeText(std::string text) {
  if (text.starts_with(kUtf8Mark)) {
    text.erase(0, kUtf8Mark.size());
  } else if (text.starts_with(kLittleEndianMark)) {
    text = FromUtf16(std::string_view(text).substr(2), false);
  } else if (text.starts_with(kBigEndianMark)) {
    text = FromUtf16(std::string_view(text).substr(2), true);
  }
  if (!text.contains('\n')) std::ranges::replace(text, '\r', '\n');
  return text;
}

std::string FindInvisibleCause(std::string_view text, int line) {
  for (int number = 1; number <= line && !text.empty(); ++number) {
    const std::string_view content = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(content.size() + 1, text.size()));
    if (content.substr(0, content.find_first_not_of(" \t")).contains('\t')) {
      return fmt::format("; line {} is indented with a tab, where YAML wants blanks", number);
    }
    if (content.starts_with("```")) return fmt::format("; line {} is of Markdown; remove it", number);
    if (content.contains("\u00a0")) return fmt::format("; line {} has a no-break space; type it again", number);
  }
  return {};
}

}  // namespace grapevine::base
