#include "ledger/channel_name.h"

#include <algorithm>
#include <cstddef>

namespace grapevine::ledger {

namespace {

constexpr std::size_t kMaxNameLength = 249;

bool IsLowerCase(char c) { return c >= 'a' && c <= 'z'; }
bool FitsChannelName(char c) { return IsLowerCase(c) || (c >= '0' && c <= '9') || c == '.' || c == '-'; }

}  // namespace

base::Result<void> CheckChannelName(std::string_view name) {
  if (name.empty()) return base::Fail(base::ErrorCode::kInvalid, "channel ID illegal, cannot be empty");
  if (name.size() > kMaxNameLength) {
    return base::Fail(base::ErrorCode::kInvalid, "channel ID illegal, cannot be longer than {}", kMaxNameLength);
  }
  if (IsLowerCase(name.front()) && std::ranges::all_of(name, FitsChannelName)) return {};
  return base::Fail(base::ErrorCode::kInvalid, "'{}' contains illegal characters", name);
}

}  // namespace grapevine::ledger
