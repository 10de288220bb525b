#include "membership/stored_members.h"

#include <algorithm>

#include "crypto/hash.h"

namespace grapevine::membership {
namespace {

constexpr std::string_view kOwnMemberWord = "own ";
constexpr std::string_view kForeignMemberWord = "foreign ";

std::string StoredMembersHeading(std::string_view lines) { return "members 1 " + crypto::Sha256(lines).ToHex() + "\n"; }

}  // namespace

bool IsUsableHint(std::string_view endpoint) {
  return endpoint.size() <= kMaxHintBytes && endpoint.contains(':') &&
         std::ranges::all_of(endpoint, [](char c) { return c > ' ' && c <= '~'; });
}

std::string EncodeStoredMembers(const StoredMembers& members) {
  std::string lines;
  for (const auto& [endpoint, is_own] : members) {
    lines.append(is_own ? kOwnMemberWord : kForeignMemberWord).append(endpoint).append("\n");
  }
  return StoredMembersHeading(lines) + lines;
}

base::Result<StoredMembers> DecodeStoredMembers(std::string_view text) {
  using base::ErrorCode;
  StoredMembers members;
  if (text.empty()) return members;
  const std::size_t heading = text.find('\n');
  if (heading == std::string_view::npos || !text.starts_with(StoredMembersHeading(text.substr(heading + 1)))) {
    return base::Fail(ErrorCode::kCorrupt, "the first line does not have the format and the checksum of the others");
  }
  for (text.remove_prefix(heading + 1); !text.empty();) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    const bool is_own = line.starts_with(kOwnMemberWord);
    const std::string_view endpoint = line.substr(line.find(' ') + 1);
    if ((!is_own && !line.starts_with(kForeignMemberWord)) || !IsUsableHint(endpoint)) {
      return base::Fail(ErrorCode::kCorrupt, "a line has no member");
    }
    if (members.size() == kMaxStoredMembers) {
      return base::Fail(ErrorCode::kCorrupt, "there are more than {} members", kMaxStoredMembers);
    }
    members.emplace(endpoint, is_own);
  }
  return members;
}

}  // namespace grapevine::membership
