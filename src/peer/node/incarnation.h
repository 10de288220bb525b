// The protocol logic of one peer: its gossip and its joined channels. The same code runs in a real peer
// (runtime::RealPeer) and in simulations, which differ only in the environment and the parts that they pass in.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "base/transport.h"
#include "channel/gossip_service.h"
#include "node/applications/gossip_members.h"
#include "node/arrivals/arrival_log.h"
#include "node/arrivals/arrival_service.h"
#include "node/arrivals/arrival_survey.h"
#include "node/channel.h"
#include "node/serving/listing.h"

namespace grapevine::node {

struct NodeConfig {
  channel::GossipConfig gossip;
  ChannelSettings channel;
  // If this names an external endpoint, it decides when that is published. Otherwise gossip's configuration does.
  ListingConfig listing{};
};

// The components that a node uses. They are borrowed and must outlive it.
struct NodeParts {
  base::Transport& transport;
  base::Server& server;
  msp::MessageCrypto& crypto;
  delivery::Dialer& orderers;
  ApplicationServices* services = nullptr;  // serves validated data to applications; may be null
  OrdererServices* relay = nullptr;         // serves blocks to other peers as an orderer would; may be null
};

// Construct it, call Start, and call JoinChannel for each channel. The node owns the gossip service and one Channel
// per channel. Use it only on the executor of `environment`. Destroying it stops it.
class Incarnation {
 public:
  // `identity` is this peer's serialised identity.
  Incarnation(base::Environment environment, NodeParts parts, base::Bytes identity, NodeConfig config);
  Incarnation(const Incarnation&) = delete;
  Incarnation& operator=(const Incarnation&) = delete;

  void Start();

  // Starts taking part in a channel. Returns kInvalid if the channel is already joined.
  base::Result<void> JoinChannel(ChannelSetup setup);
  // Tells the other peers that this one has left, and takes no more blocks. The ledger is kept, and the channel can be
  // joined again.
  void LeaveChannel(const std::string& channel);
  // Returns null if the channel is not joined.
  Channel* FindChannel(const std::string& channel);
  std::vector<std::string> Channels() const;

  // Updates the serving states of all channels, and what follows from them. The node also does so periodically.
  void UpdateServing();
  // Reports a fault of the whole peer that only its host can see, for the next update. An empty text ends it.
  void SetHostFault(std::string fault) { host_fault_ = std::move(fault); }

  // Explains to an operator why the discovery service lists this peer in no channel. It is empty if the peer is listed,
  // or if the configuration alone decides that.
  const std::string& listing_obstacle() const { return listing_obstacle_; }
  const wire::PkiId& pki_id() const { return gossip_.Self().pki_id; }
  channel::GossipService& gossip() { return gossip_; }
  // Returns the component that finds out when blocks arrived at this peer and at others.
  ArrivalSurvey& arrival_survey() { return arrival_survey_; }

 private:
  void UpdatePeriodically(base::Duration delay);
  std::string FindPeerFault() const;
  void UpdateListing();
  void StopChannel(const std::string& channel, const ChannelSetup::OnStopped& stopped, const base::Error& reason);

  base::Environment environment_;
  NodeConfig config_;
  NodeParts parts_;
  base::Bytes identity_;
  channel::GossipService gossip_;
  GossipMembers members_{gossip_};
  ArrivalLog arrivals_{environment_.executor, gossip_};
  ArrivalService arrival_service_{environment_, parts_.server, parts_.crypto, gossip_.organization(), arrivals_};
  ArrivalSurvey arrival_survey_;
  UpkeepPace upkeep_;
  std::map<std::string, std::unique_ptr<Channel>> channels_;
  base::Handle stray_pushes_;
  std::string host_fault_;
  std::string listing_obstacle_;
  base::Gauge& listed_;
  base::Handle next_update_;
};

}  // namespace grapevine::node
