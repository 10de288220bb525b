// The peers that a connection profile (--connectionProfile) names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/peer/peer_session.h"

namespace grapevine::tools {

struct ProfilePeers {
  // These are the endorsing peers of the channel; if the profile lists no peers for it, the peer called `target`; and
  // none if that is empty, too. Each has an address.
  std::vector<PeerTarget> chosen;
  std::vector<std::string> addresses;  // of all peers in the profile

  // Tells whether the profile has a peer with this address, however gRPC's scheme and capitals are written.
  bool Names(std::string_view address) const;
};

// `text` is YAML or JSON. kInvalid also if the profile lists peers for `channel`, but no endorsing one. Pure function.
base::Result<ProfilePeers> ReadConnectionProfile(std::string text, const std::string& channel,
                                                 const std::string& target);

}  // namespace grapevine::tools
