// Finds a refused query among the failures of a call.
#pragma once

#include <algorithm>
#include <vector>

#include "endorsement/refused_query.h"
#include "services/gateway/error_details.h"

namespace grapevine::services {

// Returns the failure with the greatest refusal, or null if there is none.
inline const PeerFailure* FindRefusedQuery(const std::vector<PeerFailure>& failures) {
  const auto found = std::ranges::max_element(failures, {}, &PeerFailure::refusal);
  return found == failures.end() || found->refusal == endorsement::QueryRefusal::kNone ? nullptr : &*found;
}

// Returns whether a peer has refused the call because a history may go on before its snapshot.
inline bool HasShortHistory(const std::vector<PeerFailure>& failures) {
  return std::ranges::contains(failures, endorsement::QueryRefusal::kShortHistory, &PeerFailure::refusal);
}

// Returns the end of a call that no peer has answered after `refused`, which is one of `failures`.
inline base::UnaryResult ResultOfRefusal(const PeerFailure& refused, const std::vector<PeerFailure>& failures) {
  return {.status = WithDetails(refused.status.code, refused.status.message, failures), .response = {}};
}

}  // namespace grapevine::services
