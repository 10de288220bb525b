// The text in which a peer stores the endpoints of its members (docs/protocol/membership.md#hints). Pure functions.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/transport.h"

namespace grapevine::membership {

inline constexpr std::size_t kMaxStoredMembers = 256;
// A host name has at most 253 characters.
inline constexpr std::size_t kMaxHintBytes = 260;
inline constexpr std::size_t kMaxStoredMembersBytes = (kMaxStoredMembers + 1) * (kMaxHintBytes + 10);

// Maps each endpoint to whether its peer was of the local organisation.
using StoredMembers = std::map<base::Endpoint, bool>;

// Whether an endpoint may be stored or dialled as a hint: it has a port, and only printable characters.
bool IsUsableHint(std::string_view endpoint);
// Precondition: there are at most kMaxStoredMembers, and all are usable.
std::string EncodeStoredMembers(const StoredMembers& members);
// Returns kCorrupt with the cause if the text is damaged. An empty text has no members.
base::Result<StoredMembers> DecodeStoredMembers(std::string_view text);

}  // namespace grapevine::membership
