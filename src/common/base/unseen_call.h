// The status with which a transport ends a call that the server has certainly not processed, so that it may be
// repeated. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/status.h"

namespace grapevine::base {

enum class Unseen : std::uint8_t {
  kRefused,  // The server has refused this call, and may take it on the same connection.
  kRetired,  // The connection takes no more calls.
};

// The mark is a field that google.rpc.Status does not have, in the status's details. Readers of details skip it.
constexpr std::string_view MarkOf(Unseen reason) { return reason == Unseen::kRefused ? "\x78\x01" : "\x78\x02"; }

inline Status UnseenStatus(Unseen reason, std::string message) {
  return {.code = StatusCode::kUnavailable, .message = std::move(message), .details = std::string(MarkOf(reason))};
}

inline bool IsUnseen(const Status& status, Unseen reason) {
  return status.code == StatusCode::kUnavailable && status.details == MarkOf(reason);
}
inline bool IsUnseen(const Status& status) {
  return IsUnseen(status, Unseen::kRefused) || IsUnseen(status, Unseen::kRetired);
}

}  // namespace grapevine::base
