#include "client/printable.h"

#include <fmt/format.h>

#include <cstdint>
#include <iterator>
#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "base/characters.h"
#include "wire/field_reader.h"

namespace grapevine::tools {

using base::ByteView;

bool IsText(ByteView bytes) {
  while (!bytes.empty()) {
    const auto character = base::TakeCharacter(bytes);
    if (!character || (base::IsControl(*character) && character != U'\n' && character != U'\t')) return false;
  }
  return true;
}

std::string Printable(ByteView text) {
  std::string printable;
  while (!text.empty()) {
    const ByteView before = text;
    const auto character = base::TakeCharacter(text);
    if (!character) {
      printable += "\ufffd";
    } else if (character == U'\n') {
      printable += "\\n";
    } else if (character == U'\t') {
      printable += "\\t";
    } else if (base::IsControl(*character)) {
      fmt::format_to(std::back_inserter(printable), "\\u{:04x}", static_cast<std::uint32_t>(*character));
    } else {
      printable += before.substr(0, before.size() - text.size());
    }
  }
  return printable;
}

std::string PrintableLines(ByteView text) {
  std::string lines;
  for (std::size_t end = 0; (end = text.find_first_of("\n\t")) != ByteView::npos; text.remove_prefix(end + 1))
    lines += Printable(text.substr(0, end)) + text[end];
  return lines + Printable(text);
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

base::Result<std::string> ParseTypedKey(ByteView typed) {
  std::string key;
  for (std::size_t i = 0; i < typed.size(); ++i) {
    if (typed[i] != '\\') {
      key += typed[i];
      continue;
    }
    const char next = ++i < typed.size() ? typed[i] : ' ';
    if (next != '0' && next != '\\') {
      return base::Fail(base::ErrorCode::kInvalid,
                        "in a key \\0 stands for a zero byte and \\\\ for a backslash, which must not be alone");
    }
    key += next == '0' ? '\0' : '\\';
  }
  if (!wire::IsUtf8(key)) return base::Fail(base::ErrorCode::kInvalid, "keys are UTF-8");
  return key;
}

std::string PrintableJson(const nlohmann::json& value) {
  return value.dump(2, ' ', true, nlohmann::json::error_handler_t::replace);
}

std::string IndentedJson(const nlohmann::json& value) { return value.dump(2); }

std::string CompactJson(const nlohmann::json& value) {
  return value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace grapevine::tools
