// The peers that a connection profile (--connectionProfile) names.
#pragma once

#include <string>
#include <vector>

#include "app/peer/peer_session.h"

namespace grapevine::app {

// Returns the endorsing peers of `channel`; without a channel, or if the profile has none for it, the peer called
// `target`; and none if that is empty, too. `text` is YAML or JSON. Pure function.
base::Result<std::vector<PeerTarget>> ReadConnectionProfile(std::string text, const std::string& channel,
                                                            const std::string& target);

}  // namespace grapevine::app
