// JSON is YAML, except that it escapes a character above U+FFFF as two surrogates, which yaml-cpp refuses.
// Pure functions.
#pragma once

#include <fmt/format.h>

#include <charconv>
#include <string>
#include <string_view>
#include <utility>

namespace grapevine::base {

// Writes each pair as YAML's \U escape, and a lone surrogate as U+FFFD. Blanks after the closing quote make up for the
// shorter escape, so that all values keep their columns.
inline std::string JoinEscapedSurrogates(std::string_view text) {
  constexpr std::size_t kEscapeBytes = 6;
  const auto take = [&](unsigned first, unsigned last) {
    unsigned unit = 0;
    if (text.size() >= kEscapeBytes && text.starts_with("\\u")) std::from_chars(&text[2], &text[2] + 4, unit, 16);
    if (unit < first || unit > last) return 0U;
    text.remove_prefix(kEscapeBytes);
    return unit;
  };
  std::string joined;
  for (std::size_t blanks = 0; !text.empty();) {
    if (const unsigned high = take(0xd800, 0xdfff); high != 0) {
      const unsigned low = high < 0xdc00 ? take(0xdc00, 0xdfff) : 0;
      joined += low == 0 ? "\\ufffd" : fmt::format("\\U{:08x}", 0x10000 + ((high - 0xd800) << 10U) + (low - 0xdc00));
      blanks += low == 0 ? 0 : 2;
      continue;
    }
    const std::string_view next = text.substr(0, text[0] == '\\' ? 2 : 1);
    joined += next;
    if (next == "\"") joined.append(std::exchange(blanks, 0), ' ');
    if (next == "\n") blanks = 0;
    text.remove_prefix(next.size());
  }
  return joined;
}

// Returns other texts than JSON unchanged, because YAML has escapes only between double quotes.
inline std::string JsonAsYaml(const std::string& text) {
  constexpr std::string_view kBetweenStrings = "{}[]:,\"+-.0123456789E \t\r\n true false null";
  bool is_quoted = false;
  for (std::size_t i = 0; i < text.size(); i += text[i] == '\\' ? 2U : 1U) {
    if (!is_quoted && !kBetweenStrings.contains(text[i])) return text;
    if (text[i] == '"') is_quoted = !is_quoted;
  }
  return JoinEscapedSurrogates(text);
}

}  // namespace grapevine::base
