// Parses the JSON that users give to the command lines. chaincode::FindMember finds members in it as Go does.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "base/result.h"

namespace grapevine::tools {

// Deeper values are left out: no input has a meaning there, and copying them would overflow the stack.
inline constexpr int kMaxUserJsonDepth = 16;

// Keeps the order of members, which decides between names that differ only in case. Throws nlohmann's exceptions.
inline nlohmann::ordered_json ParseUserJson(const std::string& text) {
  return nlohmann::ordered_json::parse(
      text, [](int depth, auto /*event*/, const auto& /*value*/) { return depth <= kMaxUserJsonDepth; });
}

// Accepts only what Fabric has accepted since 3.1.6, which reads with Go's encoding/json/v2: valid UTF-8 without a
// byte-order mark, and no name twice in one object. The error shows no value. Do not copy the result: it may be deep.
base::Result<nlohmann::json> ParseStrictJson(const std::string& text);

}  // namespace grapevine::tools
