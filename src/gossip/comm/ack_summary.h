// Sums up the results of Comm::SendWithAck.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "comm/comm.h"

namespace grapevine::comm {

struct AckSummary {
  explicit AckSummary(std::span<const AckResult> results) {
    for (const AckResult& result : results) {
      if (result.outcome) ++acknowledged;
      if (!result.outcome) failures += "; " + result.peer.endpoint + ": " + result.outcome.error().message;
    }
  }

  std::size_t acknowledged = 0;
  std::string failures;  // "; endpoint: reason" for each other peer
};

}  // namespace grapevine::comm
