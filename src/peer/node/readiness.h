// Decides whether a peer can serve applications (docs/operate/kubernetes.md#readiness).
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "base/executor.h"
#include "node/failed_check.h"

namespace grapevine::node {

// The state of one channel. Each text is a reason for an operator, and is empty if it does not apply.
struct ChannelReadiness {
  std::string broken{};       // The channel cannot serve, and waiting does not help.
  std::string behind{};       // The channel cannot serve yet.
  bool is_in_burst = false;   // It is behind, but only after a burst of blocks, for which proposals wait.
  bool is_compared = true;    // The peer knows whether others have more blocks.
  std::string unconnected{};  // The gateway cannot collect the endorsements of all organisations yet.
};

// A peer first becomes ready when all channels that are not broken serve, so that a rolling update waits for them. It
// then stays ready while any channel serves, because a channel that is joined or falls behind often does so on all
// peers at once. It is a pure state machine, which its owner polls.
class ReadinessRule {
 public:
  // A channel that is up to date waits at most so long for the heights of others, and for other organisations.
  static constexpr base::Duration kComparisonWait = std::chrono::seconds(10);
  static constexpr base::Duration kOrganizationsWait = std::chrono::seconds(20);

  // Returns why the peer is not ready; the list is empty if it is.
  std::vector<FailedCheck> Look(base::SteadyTime now, const std::map<std::string, ChannelReadiness>& channels);

 private:
  struct Record {
    base::SteadyTime current_since;
    bool has_served = false;
  };

  static std::string FindWait(base::SteadyTime now, const ChannelReadiness& channel, Record& record);

  std::map<std::string, Record> records_;  // by channel
  bool was_ready_ = false;
};

}  // namespace grapevine::node
