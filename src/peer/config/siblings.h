// Finds the settings that can leave another peer of the organisation without blocks (docs/protocol/mixed.md#settings).
#pragma once

#include <string_view>

#include "config/configuration.h"
#include "config/finding.h"
#include "config/reader.h"

namespace grapevine::config {

inline constexpr const char* kElectionKey = "peer.gossip.useLeaderElection";
inline constexpr const char* kStaticLeaderKey = "peer.gossip.orgLeader";
inline constexpr const char* kBlockGossipKey = "peer.deliveryclient.blockGossipEnabled";
inline constexpr const char* kRescueKey = "grapevine.gossip.rescue";
inline constexpr std::string_view kSiblingsPage = "docs/protocol/mixed.md#settings";

// Returns a finding for each key that can strand a sibling. No peer can see its siblings' settings, so each finding
// says which siblings it concerns.
ConfigFindings FindSiblingHazards(Configuration configuration);
// Returns the findings that concern a Fabric 3 sibling whose settings are known.
ConfigFindings FindSiblingHazards(const Configuration& configuration, const Configuration& sibling);

// Applies grapevine.leaderVariables to `values`, which already include `variables`. With that key, one variable or one
// edit of the packaged file chooses elections, together with the block gossip that the followers need.
void CompleteLeaderVariables(const ConfigValues& variables, ConfigValues& values);

// Switches block gossip on, with a warning, if variables choose elections and the file would leave the followers
// without any source of blocks. Such variables were written for Fabric 2, whose file has block gossip.
void PushForElectionVariables(const ConfigValues& variables, ConfigValues& values, ConfigFindings& findings);

}  // namespace grapevine::config
