#include "host/sibling_warnings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "channel/marks.h"
#include "config/siblings.h"
#include "delivery/orderer_endpoints.h"

namespace grapevine::app {

void AddSiblingWarnings(runtime::RealPeer& peer, const std::string& name, bool leads,
                        std::vector<std::string>& warnings) {
  const channel::GossipService& service = peer.node()->gossip();
  std::vector<std::string> siblings;
  for (const channel::ChannelMember& member : service.PeersOfChannel(name)) {
    if (service.IsInMyOrg(member.peer) && !channel::FollowsTrees(&member)) siblings.push_back(member.peer.endpoint);
  }
  const auto current = peer.FindConfig(name);
  if (siblings.empty() || current == nullptr) return;
  if (delivery::IsByzantine(peer.configuration().deliver, delivery::MakeOrdererSources(*current))) return;
  for (const config::ConfigFinding& hazard : config::FindSiblingHazards(peer.configuration())) {
    if (hazard.key == config::kBlockGossipKey && !leads) continue;
    warnings.push_back(fmt::format("beside Fabric's {}: {}", fmt::join(siblings, ", "), ToString(hazard)));
  }
}

}  // namespace grapevine::app
