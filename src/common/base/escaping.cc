#include "base/escaping.h"

#include <fmt/format.h>

#include <cstddef>

#include "base/bytes.h"

namespace grapevine::base {

std::string PercentEncode(std::string_view text, std::string_view kept) {
  std::string encoded;
  encoded.reserve(text.size());
  for (const char c : text) {
    if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || kept.contains(c)) {
      encoded += c;
    } else {
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return encoded;
}

std::string PercentDecode(std::string_view text) {
  std::string decoded;
  decoded.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    const std::string byte = text[i] == '%' ? FromHex(text.substr(i + 1, 2)).value_or("") : "";
    decoded += byte.empty() ? text[i] : byte.front();
    if (!byte.empty()) i += 2;
  }
  return decoded;
}

std::string QuoteForShell(std::string_view text) {
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string(R"('\'')") : std::string(1, c);
  return word + "'";
}

}  // namespace grapevine::base
