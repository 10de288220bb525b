// The settings that decide when discovery lists this peer in a channel (see serving_state.h).
//
// Applications expect a listed peer to report which transactions are valid. At each submit, the fabric-network SDK
// waits for that from every listed peer of its organisation. A peer is therefore listed only once it has caught up.
#pragma once

#include <cstdint>
#include <string>

#include "base/executor.h"

namespace grapevine::node {

struct ListingConfig {
  std::string endpoint{};  // the external endpoint that is published once a channel is listed
  bool always = false;     // lists the peer in every state
  base::Duration interval = std::chrono::seconds(1);  // the time between checks
  // A channel that does not know the chain's end is listed after this time, unless a sibling is ahead.
  base::Duration settling = std::chrono::seconds(10);
  // The shorter settling time, used once the heights of the organisation's other peers are known.
  base::Duration settling_compared = std::chrono::seconds(2);
  // A listed peer is withdrawn if it has lacked a block of a serving sibling for this long.
  base::Duration stuck_after = std::chrono::seconds(30);
  std::uint64_t near_blocks = 20;  // A channel at most this far behind counts as up to date.
};

// The progress of validation in one channel.
struct ChannelProgress {
  std::uint64_t validated = 0;  // the number of validated blocks
  std::uint64_t known = 0;      // the greatest ledger height of this peer, its siblings and the orderers
  std::string trouble{};        // why validation has stopped, or empty if nothing is wrong
  // This is set if `known` is reliable: it includes the heights of all other peers of the organisation, of which there
  // is at least one, or the ordering service has told its height.
  bool is_compared = false;
};

}  // namespace grapevine::node
