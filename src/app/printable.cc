#include "app/printable.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <nlohmann/json.hpp>

#include "app/admin_report.h"
#include "base/base64.h"
#include "wire/field_reader.h"

namespace grapevine::app {

using base::ByteView;

namespace {

// Takes the next character of UTF-8.
char32_t TakeCharacter(ByteView& text) {
  const auto first = static_cast<unsigned char>(text.front());
  const std::size_t length = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  char32_t character = length == 1 ? first : first & (0x7fU >> length);
  for (const char next : text.substr(1, length - 1)) {
    character = character << 6 | (static_cast<unsigned char>(next) & 0x3fU);
  }
  text.remove_prefix(std::min(length, text.size()));
  return character;
}

bool IsControl(char32_t character) {
  return character < 0x20 || (character >= 0x7f && character < 0xa0) ||  // terminal controls
         character == 0x061c || (character >= 0x200e && character <= 0x200f) ||
         (character >= 0x2028 && character <= 0x202e) || (character >= 0x2066 && character <= 0x2069);
}

}  // namespace

bool IsText(ByteView bytes) {
  if (!wire::IsUtf8(bytes)) return false;
  while (!bytes.empty()) {
    const char32_t character = TakeCharacter(bytes);
    if (IsControl(character) && character != '\n' && character != '\t') return false;
  }
  return true;
}

std::string Printable(ByteView text) {
  std::string printable;
  while (!text.empty()) {
    const ByteView before = text;
    const char32_t character = TakeCharacter(text);
    if (character == '\n') {
      printable += "\\n";
    } else if (character == '\t') {
      printable += "\\t";
    } else if (IsControl(character)) {
      fmt::format_to(std::back_inserter(printable), "\\u{:04x}", static_cast<std::uint32_t>(character));
    } else {
      printable += before.substr(0, before.size() - text.size());
    }
  }
  return printable;
}

void AddBytes(ByteView bytes, const std::string& name, nlohmann::json& description) {
  if (IsText(bytes)) {
    description[name] = bytes;
  } else {
    description[name + "Base64"] = base::EncodePaddedBase64(bytes);
  }
}

std::string TypedKey(ByteView key) {
  std::string typed;
  for (const char character : key) {
    if (character == '\0') {
      typed += "\\0";
    } else if (character == '\\') {
      typed += "\\\\";
    } else {
      typed += character;
    }
  }
  return typed;
}

std::string PrintableJson(const nlohmann::json& value) {
  return value.dump(2, ' ', true, nlohmann::json::error_handler_t::replace);
}

std::string CompactJson(const nlohmann::json& value) {
  return value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace grapevine::app
