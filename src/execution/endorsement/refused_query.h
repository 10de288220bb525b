// How a peer refuses a call whose query would lack rows, and how a gateway recognises that.
//
// The endorser sends a refusal as the chaincode's error. After any other failure Fabric's gateway would go on to
// another peer, which may give the incomplete answer.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/error_cause.h"

namespace grapevine::endorsement {

// A client is told the greatest refusal of its call. The numbers are sent to other peers.
enum class QueryRefusal : std::uint8_t {
  kNone = 0,
  kUnvouched = 1,     // A gateway has discarded an answer that may lack private data.
  kShortHistory = 2,  // A peer with all blocks can answer.
  kPrivateData = 3,   // A peer with the whole collection can answer.
  kOverLimit = 4,     // No other peer may answer.
};

// This field of a protos.ProposalResponse has kShortHistory or kOverLimit. Fabric does not know it, and a chaincode
// cannot set it.
inline constexpr std::uint32_t kRefusalField = 1000;

// Returns the refusal that this error of a query causes, if it is one that kRefusalField carries.
inline QueryRefusal RefusalOf(const base::Error& error) {
  if (error.cause == base::ErrorCause::kQueryLimit) return QueryRefusal::kOverLimit;
  return error.cause == base::ErrorCause::kShortHistory ? QueryRefusal::kShortHistory : QueryRefusal::kNone;
}

// A refusal for private data begins with this text, which also passes through the gateways of Fabric's peers.
inline constexpr std::string_view kRefusedQuery = "a query of private data is refused: ";

// Gateways put their own words before the message.
inline bool IsRefusedQuery(std::string_view message) { return message.contains(kRefusedQuery); }

}  // namespace grapevine::endorsement
