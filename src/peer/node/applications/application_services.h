// What a node offers to applications: the blocks that its followers have judged, queries about them, and discovery.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "follower/follower.h"
#include "node/applications/chaincode_support.h"
#include "node/applications/followed_channel.h"
#include "node/applications/held_private_blocks.h"
#include "node/blocks/snapshot_queue.h"
#include "services/discovery/discovery.h"
#include "services/events/block_events.h"
#include "services/gateway/gateway.h"
#include "services/members.h"
#include "services/queries/channel_control.h"
#include "services/queries/endorser.h"
#include "services/queries/snapshot_service.h"

namespace grapevine::node {

struct MoreServices {
  // The transport for asking other peers what this one cannot know; borrowed, and must outlive the services. Null:
  // there is no gateway.
  base::Transport* transport = nullptr;
  services::GatewayConfig gateway{};
  services::DiscoveryConfig discovery{};
  // The dialer for the ordering service; borrowed likewise. Null: transactions are passed on to other peers.
  delivery::Dialer* orderers = nullptr;
  // Executes chaincodes; nothing: none are.
  std::optional<ChaincodeParts> chaincodes{};
  ChaincodeSupportConfig chaincode_support{};
  // Lets administrators join channels; borrowed likewise. Null: they cannot.
  services::ChannelControl* control = nullptr;
  // Stores the snapshots that administrators ask for; borrowed likewise. Null: there are none.
  SnapshotFolder* snapshots = nullptr;
  // Whether channels are still to be offered whose ledgers are being opened. Empty: none are.
  std::function<bool()> opens_ledgers{};
};

// What more can be offered of a channel. Borrowed.
struct ChannelSources {
  std::optional<EndorsedParts> endorsed{};                // nothing: no transaction is endorsed
  std::function<services::OrderingService()> orderers{};  // in force now; empty: transactions are passed on
};

// Block events, queries and discovery of every channel of which something is judged: its genesis block, or the snapshot
// with which it begins. The methods exist from the first such channel on, or from OfferQueries and ShowPeers; until
// then the server tells clients that it is starting. One executor.
class ApplicationServices {
 public:
  // `server` is borrowed and must outlive it. `identity` answers queries.
  ApplicationServices(base::Environment environment, base::Server& server, services::EndorserIdentity identity,
                      delivery::DeliverServiceConfig events = {}, services::EndorserConfig queries = {},
                      MoreServices more = {});
  ApplicationServices(const ApplicationServices&) = delete;
  ApplicationServices& operator=(const ApplicationServices&) = delete;

  // Sets the members that discovery lists for queries without a channel, which even a node without channels answers.
  // They are borrowed until Stop or the end of this object.
  void ShowPeers(const services::Members& members);
  // Serves a channel until the handle is destroyed, which comes before the end of `follower`, of the others and of this
  // object. Without `members` nothing is offered that needs other peers, without `private_blocks` no private data.
  base::Handle Offer(const std::string& channel, follower::Follower& follower,
                     const services::Members* members = nullptr, HeldPrivateBlocks* private_blocks = nullptr,
                     ChannelSources more = {});
  // Passes a block on to services::Gateway::BlockStored.
  void BlockStored(const std::string& channel, std::uint64_t number, const base::Bytes& block);
  // Offers queries, events and the gateway on a peer without channels, so that it can say that it has none.
  void OfferQueries();
  // Null if no chaincode is executed here.
  const ChaincodeSupport* chaincodes() const { return chaincodes_.get(); }
  // Whether the methods do not exist yet and soon will: the first channel is being judged.
  bool is_starting() const;
  // Listeners hear that the node stops, as long as this object and the server live; no query is answered any more.
  void Stop();

 private:
  struct Offered {
    follower::Follower& follower;
    const services::Members* members;
    HeldPrivateBlocks* private_blocks;
    ChannelSources more;
    std::unique_ptr<FollowedChannel> judged{};  // null: not offered yet
    base::Handle growth{};
  };

  // Whether there are channels that are not offered yet and soon will be.
  bool is_judging_first() const;
  bool opens_channels() const { return is_judging_first() || (more_.opens_ledgers && more_.opens_ledgers()); }
  void OfferDiscovery(const services::Members* everybody);
  void Grown(const std::string& channel);
  void Add(const std::string& channel, Offered& offered);
  void Remove(const std::string& channel, Offered& offered);

  base::Environment environment_;
  base::Server& server_;
  services::EndorserIdentity identity_;
  delivery::DeliverServiceConfig event_config_;
  services::EndorserConfig query_config_;
  MoreServices more_;
  bool stopped_ = false;
  std::unique_ptr<ChaincodeSupport> chaincodes_;
  std::unique_ptr<SnapshotQueue> snapshots_;                     // null: none are made
  std::unique_ptr<services::SnapshotService> snapshot_service_;  // null in the same case, and after Stop
  std::map<std::string, Offered> channels_;
  // These are null before the first channel and OfferQueries.
  std::unique_ptr<services::BlockEvents> events_;
  std::unique_ptr<services::ProposalService> queries_;  // and after Stop
  std::unique_ptr<services::Gateway> gateway_;          // and without transport; asks queries_
  std::unique_ptr<services::Discovery> discovery_;      // but for ShowPeers; and after Stop, or if it is off
};

}  // namespace grapevine::node
