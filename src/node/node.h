// One peer: gossip and its channels.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/transport.h"
#include "channel/gossip_service.h"
#include "node/arrival_log.h"
#include "node/arrival_service.h"
#include "node/arrival_survey.h"
#include "node/channel_peer.h"
#include "node/gossip_members.h"
#include "node/listing.h"

namespace grapevine::node {

struct NodeConfig {
  channel::GossipConfig gossip;
  ChannelPeerConfig channel;
  // Decides about the external endpoint if it names one; else gossip's configuration does.
  ListingConfig listing{};
};

// What a node is made from; borrowed, and must outlive it. The same code runs in both worlds.
struct NodeParts {
  base::Transport& transport;
  base::Server& server;
  msp::MessageCrypto& crypto;
  delivery::Dialer& orderers;
  ApplicationServices* services = nullptr;  // offers what is judged here; null: nothing is offered
  OrdererServices* relay = nullptr;         // offers all blocks to other peers; null: likewise
};

// One executor, that of the environment; destroying it stops it.
class Node {
 public:
  // `identity` is the own serialised identity.
  Node(base::Environment environment, NodeParts parts, base::Bytes identity, NodeConfig config);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  void Start();

  // Takes part in a channel. kInvalid if it does already.
  base::Result<void> JoinChannel(ChannelSetup setup);
  // Tells the others and takes no more blocks; the ledger stays. Joining again is possible.
  void LeaveChannel(const std::string& channel);
  // Null if not joined.
  ChannelPeer* FindChannel(const std::string& channel);
  std::vector<std::string> Channels() const;

  // Explains why discovery does not list this peer, for people; empty if it does or if the configuration alone decides
  // it.
  const std::string& listing_obstacle() const { return listing_obstacle_; }
  const wire::PkiId& pki_id() const { return gossip_.Self().pki_id; }
  channel::GossipService& gossip() { return gossip_; }
  // When blocks came to this node and to others.
  ArrivalSurvey& arrival_survey() { return arrival_survey_; }

 private:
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
  std::map<std::string, std::unique_ptr<ChannelPeer>> channels_;
  base::Handle stray_pushes_;
  Listing listing_;
  std::string listing_obstacle_;
  base::Gauge& listed_;
  base::Handle next_look_;
};

}  // namespace grapevine::node
