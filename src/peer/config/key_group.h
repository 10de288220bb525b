// Tells whether a key belongs to a group of keys, without regard to case.
#pragma once

#include <string_view>

#include "config/keys.h"
#include "config/reader.h"
#include "config/value.h"

namespace grapevine::config {

inline constexpr std::string_view kLogOptionsGroup = "vm.docker.hostConfig.LogConfig.Config";

// Returns true if `key` is `group`, or begins with it and a dot.
inline bool IsInGroup(std::string_view key, std::string_view group) {
  if (key.size() < group.size() || (key.size() > group.size() && key[group.size()] != '.')) return false;
  const std::string_view start = key.substr(0, group.size());
  return !KeyLess()(start, group) && !KeyLess()(group, start);
}

// Returns the key's text without blanks around it. It is empty if the key is absent.
inline std::string_view TextOf(const ConfigValues& values, std::string_view key) {
  const auto found = values.find(key);
  return found == values.end() ? std::string_view() : Trim(found->second);
}

inline bool HasBoolean(const ConfigValues& values, std::string_view key, bool wanted) {
  return ParseBoolean(TextOf(values, key)).value_or(!wanted) == wanted;
}

}  // namespace grapevine::config
