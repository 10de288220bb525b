// Gathers the facts for node::FindUnmetNeeds, before a switch from Fabric and in a running peer.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/files.h"
#include "config/configuration.h"
#include "config/finding.h"
#include "node/applications/channel_needs.h"

namespace grapevine::runtime {

class RealPeer;

// A service manager runs `node check` before each start and waits only briefly, so it searches at most this much.
inline constexpr std::uint64_t kMaxSearchedBlockBytes = std::uint64_t{512} << 20;

// Returns what the peer will have once it has taken over the Fabric peer's folder `from`. Packages that cannot be read
// are left out. It blocks on the disk.
node::PeerAbilities ReadPeerAbilities(base::FileSystem& files, const config::Configuration& configuration,
                                      const std::string& from);

// Checks the channels that a start would take over from the Fabric peer in a shared folder. No finding is an error,
// since that would keep the peer from starting with its other channels. It only reads, and blocks on the disk.
config::ConfigFindings CheckChannelNeeds(base::FileSystem& files, const config::Configuration& configuration,
                                         std::uint64_t max_searched_bytes = kMaxSearchedBlockBytes);

// Returns a warning for each trouble in the configurations of the peer's own channels. It only reads, blocks on the
// disk, and leaves out channels once it may have read `max_searched_bytes`.
config::ConfigFindings CheckOwnChannels(base::FileSystem& files, const config::Configuration& configuration,
                                        std::uint64_t max_searched_bytes = kMaxSearchedBlockBytes);

// Returns the list of a running peer. Call it on the peer's executor.
std::vector<node::UnmetNeed> ListUnmetNeeds(RealPeer& peer);

// Returns the lines of node::FindLeftBehind, unless the channel is catching up. Call it on the peer's executor.
std::vector<std::string> ListLeftBehind(RealPeer& peer, const std::string& channel);

}  // namespace grapevine::runtime
