// Tells which organisations of a channel can have peers. Any thread may call these functions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>

#include "msp/channel_config.h"

namespace grapevine::msp {

// Gossip needs certificates, so an Idemix organisation has only clients.
inline bool CanHavePeers(const ChannelConfig& config, const std::string& msp_id) {
  const Msp* const msp = config.msp_manager().Find(msp_id);
  return msp == nullptr || !msp->is_idemix();
}

inline std::size_t CountPeerOrganizations(const ChannelConfig& config) {
  return static_cast<std::size_t>(std::ranges::count_if(
      config.application_organizations(), [&](const auto& entry) { return CanHavePeers(config, entry.first); }));
}

}  // namespace grapevine::msp
