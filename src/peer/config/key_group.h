// Tells whether a key belongs to a group of keys, without regard to case.
#pragma once

#include <string_view>

#include "config/keys.h"

namespace grapevine::config {

// Returns true if `key` is `group`, or begins with it and a dot.
inline bool IsInGroup(std::string_view key, std::string_view group) {
  if (key.size() < group.size() || (key.size() > group.size() && key[group.size()] != '.')) return false;
  const std::string_view start = key.substr(0, group.size());
  return !KeyLess()(start, group) && !KeyLess()(group, start);
}

}  // namespace grapevine::config
