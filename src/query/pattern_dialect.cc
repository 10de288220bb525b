#include "query/pattern_dialect.h"

#include <algorithm>
#include <array>
#include <cstddef>

namespace grapevine::query {

using base::ByteView;

namespace {

// PCRE2's tables are: the lower case of each byte, its other case, ten sets of bytes, and the flags of each byte.
constexpr std::size_t kTableBytes = 256;
constexpr std::size_t kSetBytes = kTableBytes / 8;
constexpr std::size_t kSetsAt = 2 * kTableBytes;
constexpr std::size_t kFlagsAt = kSetsAt + 10 * kSetBytes;

constexpr std::array<std::uint8_t, kFlagsAt + kTableBytes> MakeLatin1Tables() {
  std::array<std::uint8_t, kFlagsAt + kTableBytes> tables{};
  for (std::size_t byte = 0; byte < kTableBytes; ++byte) {
    const auto within = [&](std::size_t first, std::size_t last) { return byte >= first && byte <= last; };
    const bool upper = within('A', 'Z') || (within(0xc0, 0xde) && byte != 0xd7);
    const bool has_upper = within('a', 'z') || (within(0xe0, 0xfe) && byte != 0xf7);
    const bool lower = has_upper || byte == 0xaa || byte == 0xb5 || byte == 0xba || byte == 0xdf || byte == 0xff;
    const bool letter = upper || lower;
    const bool digit = within('0', '9');
    const bool hexadecimal = digit || within('a', 'f') || within('A', 'F');
    const bool space = byte == ' ' || within('\t', '\r');
    const bool word = letter || digit || byte == '_';
    const bool graph = within('!', '~') || byte >= 0xa0;
    const bool print = graph || byte == ' ';
    const bool punctuation = graph && !letter && !digit;

    tables[byte] = static_cast<std::uint8_t>(upper ? byte + 0x20 : byte);
    tables[kTableBytes + byte] = static_cast<std::uint8_t>(upper || has_upper ? byte ^ 0x20 : byte);
    const std::array sets = {space, hexadecimal, digit, upper, lower, word, graph, print, punctuation, !print};
    for (std::size_t i = 0; i < sets.size(); ++i) {
      if (sets[i]) tables[kSetsAt + i * kSetBytes + byte / 8] |= static_cast<std::uint8_t>(1U << (byte % 8));
    }
    const std::array flags = {space, letter, lower, digit, word};
    for (std::size_t i = 0; i < flags.size(); ++i) {
      if (flags[i]) tables[kFlagsAt + byte] |= static_cast<std::uint8_t>(1U << i);
    }
  }
  return tables;
}

constexpr auto kLatin1Tables = MakeLatin1Tables();

// Returns the size of the part with which the rest of a pattern begins: a quotation, an escape, a class or one byte.
std::size_t SizeOfPart(ByteView rest, bool is_in_brackets) {
  if (rest.starts_with("\\Q")) return std::min(rest.find("\\E"), rest.size());
  if (rest.starts_with('\\')) return 2;
  if (is_in_brackets && rest.starts_with("[:")) {
    const std::size_t end = rest.find_first_not_of("^abcdefghijklmnopqrstuvwxyz", 2);
    if (end != ByteView::npos && rest.substr(end).starts_with(":]")) return end + 2;
  }
  for (const ByteView beginning : {"[^]", "[]"}) {  // this bracket closes nothing
    if (!is_in_brackets && rest.starts_with(beginning)) return beginning.size();
  }
  return 1;
}

bool IsEscapeOf(ByteView part, ByteView letters) {
  return part.size() == 2 && part[0] == '\\' && letters.find(part[1]) != ByteView::npos;
}

}  // namespace

const std::uint8_t* Latin1Tables() { return kLatin1Tables.data(); }

std::string WithLiteralsEscaped(ByteView pattern) {
  std::string escaped;
  bool is_in_brackets = false;
  bool is_behind_class = false;
  while (!pattern.empty()) {
    const ByteView part = pattern.substr(0, SizeOfPart(pattern, is_in_brackets));
    pattern.remove_prefix(part.size());
    if (IsEscapeOf(part, "FIJMOTYijmqy89") || (is_in_brackets && IsEscapeOf(part, "ABCGKRXZgkz"))) {
      escaped += part[1];
    } else {
      if (is_behind_class && part == "-") escaped += '\\';
      escaped += part;
    }
    is_behind_class = is_in_brackets && (IsEscapeOf(part, "dDhHsSvVwW") || part.starts_with("[:"));
    is_in_brackets = is_in_brackets ? part != "]" : part.starts_with('[');
  }
  return escaped;
}

}  // namespace grapevine::query
