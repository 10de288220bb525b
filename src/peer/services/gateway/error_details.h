// What a gateway's status tells of the peers that failed. Internal to the library.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "endorsement/refused_query.h"
#include "services/members.h"

namespace grapevine::services {

struct PeerFailure {
  std::string address;
  std::string organization;  // MSP id
  base::Status status;       // its answer, or why there was none
  endorsement::QueryRefusal refusal = endorsement::QueryRefusal::kNone;
};
inline PeerFailure FailureOf(const Member& peer, base::Status status, endorsement::QueryRefusal refusal = {}) {
  return {.address = peer.endpoint, .organization = peer.organization, .status = std::move(status), .refusal = refusal};
}

// Returns a status with a gateway.ErrorDetail for each failure, each followed by the details that the peer gave itself.
base::Status WithDetails(base::StatusCode code, std::string message, const std::vector<PeerFailure>& failures);

}  // namespace grapevine::services
