// What a Grapevine peer says about itself in its state info, in fields that Fabric's peers ignore
// (docs/protocol/mixed.md#marks). All of it is the peer's own claim.
#pragma once

#include <cstdint>

#include "base/bytes.h"
#include "channel/channel_member.h"

namespace grapevine::channel {

// The nonce of a digest that announces a block, and of a state info whose author pushes along trees.
inline constexpr std::uint64_t kAnnouncementNonce = 0x4756;
// The nonce of such a state info if its author also uses state transfer.
inline constexpr std::uint64_t kStateTransferNonce = 0x4757;
// These marks are in the lowest bits of a state info's nonce. The other bits name its author's site.
inline constexpr std::uint64_t kMarkBits = 0xffff;

// The roles are bits of a field of their own, because the marks and the site take all bits of the nonce. Peers of
// other releases read them, so a bit keeps its meaning. No release has used the value 8, which is free for a new role.
inline constexpr std::uint8_t kSponsorRole = 1;    // The peer pushes to peers outside the trees.
inline constexpr std::uint8_t kStandbyRole = 2;    // It can replace the leader at once.
inline constexpr std::uint8_t kRescueRole = 4;     // It rescues stalled peers, and itself.
inline constexpr std::uint8_t kStartingRole = 16;  // It has not served since its start, so it may lack blocks.
inline constexpr std::uint8_t kSummaryRole = 32;   // It omits the state infos that a request's summary covers.

// Returns the encoded state info with the roles appended.
base::Bytes WithRoles(const base::Bytes& payload, std::uint8_t roles);

// These return 0 or false if `member` is null.
std::uint64_t NonceOf(const ChannelMember* member);
bool FollowsTrees(const ChannelMember* member);
bool HasRole(const ChannelMember* member, std::uint8_t role);

}  // namespace grapevine::channel
