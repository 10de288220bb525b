// A peer withdraws from a channel's applications, but stays in its gossip, by adding a mark to the chaincodes that it
// announces (docs/protocol/dissemination.md#state-info). Its state info then says `left_channel`, which is all that
// Fabric's discovery and gateway understand. Receivers that know the mark still treat the peer as a member.
#pragma once

#include <algorithm>

#include "wire/message.h"

namespace grapevine::channel {

// No chaincode can have this name.
inline constexpr char kWithdrawalMark[] = "_withdrawn";

inline bool IsWithdrawalMark(const wire::Chaincode& chaincode) { return chaincode.name == kWithdrawalMark; }

inline bool IsWithdrawn(const wire::Properties& properties) {
  return std::ranges::any_of(properties.chaincodes, IsWithdrawalMark);
}

}  // namespace grapevine::channel
