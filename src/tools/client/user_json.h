// Parses the JSON that users give to the command lines. chaincode::FindMember finds members in it as Go does.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace grapevine::tools {

// Deeper values are left out: no input has a meaning there, and copying them would overflow the stack.
inline constexpr int kMaxUserJsonDepth = 16;

// Keeps the order of members, which decides between names that differ only in case. Throws nlohmann's exceptions.
inline nlohmann::ordered_json ParseUserJson(const std::string& text) {
  return nlohmann::ordered_json::parse(
      text, [](int depth, auto /*event*/, const auto& /*value*/) { return depth <= kMaxUserJsonDepth; });
}

}  // namespace grapevine::tools
