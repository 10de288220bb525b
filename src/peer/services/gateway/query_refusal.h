// Finds a refused query of private data among the failures of a call.
#pragma once

#include <algorithm>
#include <vector>

#include "endorsement/refused_query.h"
#include "services/gateway/error_details.h"

namespace grapevine::services {

// Returns the first such failure, or null. The client must then get UNAVAILABLE, so that it tries again.
inline const PeerFailure* FindRefusedQuery(const std::vector<PeerFailure>& failures) {
  const auto found = std::ranges::find_if(
      failures, [](const PeerFailure& failure) { return endorsement::IsRefusedQuery(failure.status.message); });
  return found == failures.end() ? nullptr : &*found;
}

}  // namespace grapevine::services
