// A peer withdraws from a channel's applications by announcing a mark in the place of its chaincodes
// (docs/protocol/dissemination.md#state-info). It stays a member for blocks, elections and private data.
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
