// The parts of a peer that a renewed identity replaces: its gossip, its running channels and its services. The same
// code runs in a real peer (runtime::RealPeer) and in simulations, which differ only in the environment and the parts
// that they pass in. Comments and older names call it "the node".
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/environment.h"
#include "base/transport.h"
#include "channel/gossip_service.h"
#include "node/applications/gossip_members.h"
#include "node/arrivals/arrival_log.h"
#include "node/arrivals/arrival_service.h"
#include "node/arrivals/arrival_survey.h"
#include "node/channel.h"
#include "node/relay/orderer_services.h"
#include "node/serving/listing.h"
#include "node/settings/service_settings.h"

namespace grapevine::services {
class BlockEvents;
class SnapshotService;
}  // namespace grapevine::services

namespace grapevine::node {

class ChannelTable;

struct NodeConfig {
  channel::GossipConfig gossip;
  ChannelSettings channel;
  // If this names an external endpoint, it decides when that is published. Otherwise gossip's configuration does.
  ListingConfig listing{};
};

// The components through which gossip and the channels reach the network. They are borrowed and must outlive the node.
struct NodeParts {
  base::Transport& transport;
  base::Server& server;
  msp::MessageCrypto& crypto;
  delivery::Dialer& orderers;
};

// The parts that run chaincodes. They are borrowed, and must outlive the node.
struct ChaincodeParts {
  chaincode::Launcher& launcher;
  chaincode::InstalledPackages& packages;  // tells nobody else of what is installed
  // The running chaincodes, if they are to outlive the node. Null: the node has its own, started by `launcher`.
  chaincode::Chaincodes* chaincodes = nullptr;
};

// What a node needs to serve applications. It is borrowed until the node is destroyed.
struct ServiceSetup {
  services::EndorserIdentity identity;
  ChaincodeParts chaincodes;
  services::ChannelControl* control = nullptr;     // If this is null, administrators cannot join channels.
  SnapshotFolder* snapshots = nullptr;             // If this is null, no snapshots are made.
  ServiceSettings settings{};                      // PeerCore fills these in from its configuration.
  std::function<void(ServiceSettings&)> adjust{};  // This optional hook then changes them.
};

// What one node needs. It is borrowed until the node is destroyed.
struct NodeSetup {
  base::Transport& transport;
  delivery::Dialer& orderers;
  msp::MessageCrypto& crypto;
  base::Bytes identity;  // serialised
  NodeConfig config;
  std::optional<ServiceSetup> services{};              // If this is empty, applications are not served.
  std::optional<OrdererServicesConfig> relay{};        // If this is empty, the peer is no relay.
  std::function<NodeParts(NodeParts)> wrap_network{};  // This optional hook wraps gossip's and the channels' network.
};

// Construct it, call Start, and call JoinChannel for each channel. Use it only on the executor of `environment`.
// Destroying it stops it, and erases its channels from the table.
//
// The methods for applications exist from the first channel's view on, or from OfferQueries; until then the server
// tells clients that it is starting. incarnation_services.cc makes the services.
class Incarnation {
 public:
  // `channels` and `server` are borrowed and must outlive it. No other node may use the table meanwhile.
  Incarnation(base::Environment environment, ChannelTable& channels, base::Server& server, NodeSetup setup);
  ~Incarnation();
  Incarnation(const Incarnation&) = delete;
  Incarnation& operator=(const Incarnation&) = delete;

  void Start();
  // Stops answering applications and other peers. Listeners are told to connect again, as long as this object and the
  // server live.
  void StopServices();
  // Destroys the channels and the gossip. Call it after StopServices, and then nothing but is_running.
  void StopGossip();
  bool is_running() const { return gossip_ != nullptr; }

  // Starts taking part in a channel. Returns kInvalid if the channel is already joined.
  base::Result<void> JoinChannel(ChannelSetup setup);
  // Tells the other peers that this one has left, and takes no more blocks. The ledger is kept, and the channel can be
  // joined again.
  void LeaveChannel(const std::string& channel);
  const ChannelTable& channels() const { return channels_; }

  // Offers queries, events and the gateway even without a channel, so that the peer can say that it has none.
  void OfferQueries();
  // Returns whether those methods do not exist yet and soon will, because the first channel is being validated.
  bool is_starting() const;

  // Updates the serving states of all channels, and what follows from them. The node also does so periodically.
  void UpdateServing();
  // Reports a fault of the whole peer that only its host can see, for the next update. An empty text ends it.
  void SetHostFault(std::string fault) { host_fault_ = std::move(fault); }

  // Explains to an operator why the discovery service lists this peer in no channel. It is empty if the peer is listed,
  // or if the configuration alone decides that.
  const std::string& listing_obstacle() const { return listing_obstacle_; }
  const wire::PkiId& pki_id() const { return gossip_->service.Self().pki_id; }
  channel::GossipService& gossip() { return gossip_->service; }
  // Returns the component that finds out when blocks arrived at this peer and at others.
  ArrivalSurvey& arrival_survey() { return gossip_->arrival_survey; }

 private:
  // Holds the gossip service and the components that use it.
  struct Gossip {
    Gossip(const base::Environment& environment, const NodeParts& parts, const base::Bytes& identity,
           const channel::GossipConfig& config);

    channel::GossipService service;
    GossipMembers members{service};
    ArrivalLog arrivals;
    ArrivalService arrival_service;
    ArrivalSurvey arrival_survey;
    base::Handle stray_pushes;
  };

  void UpdatePeriodically(base::Duration delay);
  std::string FindPeerFault() const;
  void UpdateListing();
  void StopChannel(const std::string& channel, const ChannelSetup::OnStopped& stopped, const base::Error& reason);

  void PrepareServices();
  void OfferDiscovery();
  bool awaits_view() const;
  bool opens_channels() const;
  void KeepPackages();

  const base::Environment environment_;
  const base::Environment gossip_environment_ = base::WithLogger(environment_, "gossip");
  ChannelTable& channels_;
  NodeSetup setup_;
  const NodeParts parts_;
  std::unique_ptr<OrdererServices> relay_;  // null unless the peer is a relay

  // These are null unless applications are served.
  std::unique_ptr<chaincode::Chaincodes> own_chaincodes_;  // and if the chaincodes are borrowed
  std::unique_ptr<endorsement::PrivateSetSink> private_sets_;
  std::unique_ptr<endorsement::Endorser> endorser_;
  std::unique_ptr<const ApplicationParts> applications_;
  std::unique_ptr<services::SnapshotService> snapshots_;  // and without a folder for snapshots, or after StopServices
  std::unique_ptr<services::BlockEvents> events_;         // and before OfferQueries
  std::unique_ptr<services::ProposalService> proposals_;  // and before OfferQueries, or after StopServices
  std::unique_ptr<services::Gateway> gateway_;            // and before OfferQueries, or if it is off
  std::unique_ptr<services::Discovery> discovery_;        // and before Start, after StopServices, or if it is off
  base::Handle views_;
  base::Handle installations_;
  bool has_stopped_services_ = false;

  std::unique_ptr<Gossip> gossip_;  // null after StopGossip
  UpkeepPace upkeep_;
  std::string host_fault_;
  std::string listing_obstacle_;
  base::Gauge& listed_;
  base::Handle next_update_;
};

}  // namespace grapevine::node
