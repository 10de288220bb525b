// Members of the JSON files in packages, found as Go's library finds them. Internal to the library.
#pragma once

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::chaincode {

// Decodes a file for the parser. Bytes that are no UTF-8, as from a Windows code page, become U+FFFD.
std::string DecodeJson(base::ByteView file);

// Deeper values are left out. They have no meaning, and copying them would overflow the stack.
inline constexpr int kMaxPackageJsonDepth = 64;

// Decodes and parses a file. The error says what is wrong with it, but does not name it.
base::Result<nlohmann::ordered_json> ParsePackageJson(base::ByteView file);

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
