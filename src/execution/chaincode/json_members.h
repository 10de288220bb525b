// Members of the JSON files in packages, found as Go's library finds them. Internal to the library.
#pragma once

#include <algorithm>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "base/bytes.h"
#include "base/characters.h"
#include "base/result.h"
#include "base/text.h"

namespace grapevine::chaincode {

// Decodes a file for the parser. Bytes that are no UTF-8, as from a Windows code page, become U+FFFD.
inline std::string DecodeJson(base::ByteView file) {
  const std::string text = base::DecodeText(std::string(file));
  std::string valid;
  for (base::ByteView rest = text, before = rest; !rest.empty(); before = rest) {
    valid += base::TakeCharacter(rest) ? before.substr(0, before.size() - rest.size()) : "\ufffd";
  }
  return valid;
}

// Deeper values are left out. They have no meaning, and copying them would overflow the stack.
inline constexpr int kMaxPackageJsonDepth = 64;
// The parser's time grows with the square of the number of names and values. Real files have about twenty.
inline constexpr int kMaxPackageJsonItems = 20'000;

// Decodes and parses a file. The error says what is wrong with it, but does not name it.
inline base::Result<nlohmann::ordered_json> ParsePackageJson(base::ByteView file) {
  using Json = nlohmann::ordered_json;
  int items = 0;
  const auto keep = [&items](int depth, Json::parse_event_t event, const Json& /*value*/) {
    if (depth > kMaxPackageJsonDepth) return false;
    if (event != Json::parse_event_t::object_end && event != Json::parse_event_t::array_end) ++items;
    if (items > kMaxPackageJsonItems) throw std::length_error("");  // Nothing else stops the parser.
    return true;
  };
  try {
    return Json::parse(DecodeJson(file), keep);
  } catch (const std::length_error&) {
    return base::Fail(base::ErrorCode::kInvalid, "it has more than {} names and values", kMaxPackageJsonItems);
  } catch (const Json::exception& error) {
    // The rest of the parser's message quotes the file, which may hold a private key.
    const base::ByteView message = error.what();
    return base::Fail(base::ErrorCode::kInvalid, "{}",
                      message.contains("unexpected end of input") ? "unexpected end of JSON input"
                                                                  : message.substr(0, message.find("; last read")));
  }
}

// `lower` has no capital letters.
inline bool EqualsInAnyCase(base::ByteView text, base::ByteView lower) {
  return std::ranges::equal(
      text, lower, [](char a, char b) { return (a >= 'A' && a <= 'Z' ? static_cast<char>(a - 'A' + 'a') : a) == b; });
}

// Returns the last member of `object` that has this name in any case and is not null; null if there is none.
inline const nlohmann::ordered_json* FindMember(const nlohmann::ordered_json& object, base::ByteView lower_name) {
  const nlohmann::ordered_json* found = nullptr;
  for (auto member = object.begin(); member != object.end(); ++member) {
    if (EqualsInAnyCase(member.key(), lower_name) && !member->is_null()) found = &*member;
  }
  return found;
}

}  // namespace grapevine::chaincode
