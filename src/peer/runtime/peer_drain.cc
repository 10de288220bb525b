// How a peer prepares its clients and other peers for its stop.
#include <algorithm>
#include <utility>

#include "runtime/drain.h"
#include "runtime/peer.h"
#include "runtime/peer_readiness.h"

namespace grapevine::runtime {

void Peer::BeginDrain(base::Task done) {
  if (server_ == nullptr) return host_.loop.Post(std::move(done));
  EndRenewal();
  const auto resign = [this] {
    if (node_ == nullptr) return;
    for (const std::string& name : node_->Channels()) {
      if (node_->FindChannel(name)->Resign()) log_.Info("channel {}: handing the leadership over", name);
    }
  };
  drain_ = std::make_unique<Drain>(
      host_.loop, *server_, log_,
      Drain::Options{.delay = configuration_.drain_delay, .timeout = configuration_.drain_timeout, .resign = resign},
      std::move(done));
  readiness_->Check();
}

// Gossip has no message for a peer that stops, but a state info can say that it has left a channel. Other peers then
// stop choosing it as an endorser at once, and its followers elect a leader. The only peer of an organisation says
// nothing, so that clients are told to try again instead of that their policy cannot be satisfied.
bool Peer::AnnounceLeaving() {
  if (!is_draining() || node_ == nullptr || node_->Channels().empty()) return false;
  channel::GossipService& service = node_->gossip();
  if (std::ranges::none_of(service.Peers(), [&](const auto& other) { return service.IsInMyOrg(other); })) return false;
  for (const std::string& name : node_->Channels()) {
    node_->LeaveChannel(name);
    service.UpdateChaincodes(name, {});  // publishes the state info at once
  }
  return true;
}

}  // namespace grapevine::runtime
