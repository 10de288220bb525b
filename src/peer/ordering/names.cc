#include "ordering/names.h"

#include <algorithm>
#include <cstddef>

namespace grapevine::ordering {

namespace {

constexpr std::size_t kMaxNameLength = 249;

bool IsLowerCase(char c) { return c >= 'a' && c <= 'z'; }
bool FitsChannelName(char c) { return IsLowerCase(c) || (c >= '0' && c <= '9') || c == '.' || c == '-'; }
bool FitsElementName(char c) { return FitsChannelName(c) || (c >= 'A' && c <= 'Z'); }

base::Result<void> CheckNameLength(const char* kind, std::string_view name) {
  if (name.empty()) return base::Fail(base::ErrorCode::kInvalid, "{} ID illegal, cannot be empty", kind);
  if (name.size() <= kMaxNameLength) return {};
  return base::Fail(base::ErrorCode::kInvalid, "{} ID illegal, cannot be longer than {}", kind, kMaxNameLength);
}

}  // namespace

base::Result<void> CheckChannelName(std::string_view name) {
  if (auto length = CheckNameLength("channel", name); !length) return length;
  if (IsLowerCase(name.front()) && std::ranges::all_of(name, FitsChannelName)) return {};
  return base::Fail(base::ErrorCode::kInvalid, "'{}' contains illegal characters", name);
}

base::Result<void> CheckElementName(std::string_view name) {
  if (auto length = CheckNameLength("config", name); !length) return length;
  if (name == "." || name == "..") {
    return base::Fail(base::ErrorCode::kInvalid, "name '{}' for config ID is not allowed", name);
  }
  if (std::ranges::all_of(name, FitsElementName)) return {};
  return base::Fail(base::ErrorCode::kInvalid, "config ID '{}' contains illegal characters", name);
}

}  // namespace grapevine::ordering
