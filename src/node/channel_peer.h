// One channel of a node: blocks from gossip, state transfer and the ordering service become one verified, durable
// chain.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "delivery/deliver_client.h"
#include "election/leader_election.h"
#include "follower/follower.h"
#include "ledger/ledger.h"
#include "msp/message_crypto.h"
#include "node/agreement.h"
#include "node/application_services.h"
#include "node/arrival_log.h"
#include "node/block_committer.h"
#include "node/held_private_blocks.h"
#include "node/listing.h"
#include "node/ordered_ledger.h"
#include "node/orderer_services.h"
#include "node/supply_monitor.h"
#include "privatedata/private_data.h"
#include "statetransfer/state_responder.h"
#include "statetransfer/state_transfer.h"

namespace grapevine::node {

class HandOver;
class LagWatch;
class LeaderWatch;

// What an applied channel configuration means for the parts of a node.
struct AppliedConfiguration {
  channel::JoinMessage join;
  delivery::OrdererSources orderers;
  msp::ChannelConfigPtr config{};  // null: the channel is not offered to other peers in the place of an orderer
};

// What a node needs to take part in a channel. The ledger is borrowed, holds at least the genesis block and must
// outlive the node; the configuration in force at its height has been applied already.
struct ChannelSetup {
  // Makes the configuration of a committed configuration block take effect (identities and policies first, then TLS
  // trust) and says what it means. All known identities are validated anew afterwards.
  using ApplyConfiguration = std::function<base::Result<AppliedConfiguration>(const base::Bytes& config_block)>;
  using OnCommitted = std::function<void(std::uint64_t number)>;  // may leave the channel
  // `apply` has failed for a committed block: instead of trusting whom an earlier configuration names, the node has
  // left the channel and needs neither its ledger nor its configuration any more.
  using OnStopped = std::function<void(const base::Error& reason)>;

  std::string name;
  ledger::Ledger& ledger;
  AppliedConfiguration configuration;  // in force
  ApplyConfiguration apply;
  OnCommitted committed;
  // Where pushed private data is kept; borrowed like the ledger. Null: such pushes are refused.
  base::KeyValueIndex* private_data = nullptr;
  // Where the world state is kept; borrowed likewise. Null: the node passes blocks on and does not judge transactions.
  follower::StateFolder* state = nullptr;
  OnStopped stopped = {};
  // Gives private data a chain that was judged elsewhere, if there is no `state`. Valid as long as the channel.
  privatedata::GetCommittedChain judged = {};
  // Lets private data wait for the last job of the channel's previous peer. Pass the same one each time that the
  // channel is joined in this process; borrowed like the ledger. Null: no such job is running.
  std::weak_ptr<const void>* previous_private_store = nullptr;
};

// Settings of a channel's parts; one value for all channels of a node.
struct ChannelPeerConfig {
  BlockCommitterConfig committer;  // its channel is filled in
  election::ElectionConfig election;
  statetransfer::StateTransferConfig state;
  statetransfer::StateTransferLimits state_limits;  // Node sets small_gap_blocks: what gossip can repair itself
  delivery::DeliverClientConfig deliver;
  std::vector<delivery::OrdererOverride> orderer_overrides;
  privatedata::StoreConfig private_data{};
  privatedata::PrivateDataLimits private_data_limits{};
  follower::FollowerConfig follower{};
  AgreementConfig agreement{};
  SupplyConfig supply{};
};

// Borrowed; must outlive the channel.
struct ChannelPeerParts {
  channel::GossipService& gossip;
  msp::MessageCrypto& crypto;
  delivery::Dialer& orderers;
  ApplicationServices* services;               // null: nothing is offered to applications
  base::Bytes identity;                        // own serialised identity
  const services::Members* members = nullptr;  // passed to `services`
  OrdererServices* relay = nullptr;            // null: other peers get nothing in the place of an orderer
  ArrivalLog* arrivals = nullptr;              // hears of the blocks that gossip has not brought; null: nobody does
};

// How blocks reach a channel, as measured within the last seconds.
struct SupplyStatus {
  std::uint64_t known_height = 0;      // the height of others, or the own one if that is greater
  base::Endpoint source{};             // the orderer, or a faster peer that is ahead; empty: none
  std::uint64_t bytes_per_second = 0;  // for a peer, this includes its other channels
  std::string trouble{};               // set while the channel is behind and does not advance
};

// A channel's status, for `grapevine channel getinfo`, `node status` and tests.
struct ChannelStatus {
  std::uint64_t height = 0;
  std::string current_hash;   // raw
  bool leader = false;        // this node pulls from the ordering service
  wire::PkiId leader_pki_id;  // empty: unknown
  std::optional<delivery::DeliverState> deliver;
  statetransfer::StateTransferProgress state_transfer;
  std::optional<base::Error> trouble;                   // why blocks are not stored at the moment
  privatedata::StoreUse private_data{};                 // pushed sets that are kept
  std::uint64_t missing_private_data = 0;               // committed sets that should be here
  std::string private_data_trouble{};                   // why more may be missing; empty: nothing is wrong
  std::optional<follower::FollowerStatus> judgement{};  // nothing: transactions are not judged here
  std::optional<Agreement> agreement{};                 // the last one with another peer about the world state
  std::string obstacle{};  // why no block can come, and what would help; empty: one can, or it is too early to say
  SupplyStatus supply{};
  std::string agreement_trouble{};  // See AgreementCheck::trouble.
};

// One executor; destroying it leaves the ledger as it is and gossip's channel to GossipService::LeaveChannel.
class ChannelPeer {
 public:
  ChannelPeer(base::Environment environment, ChannelPeerParts parts, ChannelSetup setup, ChannelPeerConfig config);
  ~ChannelPeer();
  ChannelPeer(const ChannelPeer&) = delete;
  ChannelPeer& operator=(const ChannelPeer&) = delete;

  ChannelStatus status() const;
  const ledger::Ledger& ledger() const { return setup_.ledger; }
  // Tests and embedding programs offer blocks from other sources here.
  ledger::BlockSink& blocks() { return committer_; }
  // The newest verdict against a block: which one and why. Others may offer a good copy of it.
  const std::optional<base::Error>& last_refusal() const { return committer_.last_refusal(); }
  bool keeps_private_data() const { return private_data_ != nullptr; }
  // Null if there is no place for it.
  const privatedata::PrivateData* private_data() const { return private_data_.get(); }
  privatedata::PrivateData* private_data() { return private_data_.get(); }
  // The index of private data was damaged, and has what could be read.
  void PrivateDataWasRepaired() {
    if (private_data_) private_data_->StoreWasRepaired();
  }
  // What Listing asks for.
  ChannelProgress progress() const;
  // Whether new blocks reach this node.
  bool is_supplied() const { return ordered_ ? ordered_->is_supplied() : supply_->is_supplied(); }
  // Whether others shall hear how far the blocks are judged, rather than how many are stored.
  void AdvertiseJudged(bool judged);
  // Knows what the blocks mean. Null if nobody here judges them.
  follower::Follower* follower() { return follower_.get(); }
  // Reads like Ledger::ReadBlocks. The blocks carry this node's validation results, never another peer's.
  base::Handle ReadBlocks(std::uint64_t first, std::uint64_t last, std::size_t max_bytes,
                          ledger::Done<std::vector<base::Bytes>> done) const;

 private:
  void PassOn(std::uint64_t number, const msp::Block& block, ledger::BlockOrigin origin);
  void Committed(std::uint64_t number, const base::Bytes& block, bool is_config);
  void Advertise();
  base::Result<void> ApplyConfiguration(const base::Bytes& block);
  // A follower that pulls blocks for itself has no term.
  void StartDelivery(std::optional<election::Term> term);
  void LookAtLeader();
  void OfferToApplications();
  void WatchSupply();
  void OfferToPeers();
  void ConfigureOrdered();
  services::OrderingService FindOrderers() const;
  Supply LookAtSupply();
  std::string FindObstacle() const;

  base::Environment environment_;
  ChannelPeerParts parts_;
  ChannelSetup setup_;
  ChannelPeerConfig config_;
  BlockCommitter committer_;
  std::unique_ptr<follower::Follower> follower_;  // null: no place for the state
  base::Handle growth_;
  bool advertises_judged_ = false;
  std::unique_ptr<AgreementCheck> agreement_;               // likewise
  std::unique_ptr<privatedata::PrivateData> private_data_;  // null: no place for it
  std::unique_ptr<HeldPrivateBlocks> private_blocks_;       // null: no private data, or nothing is judged
  base::Handle offered_;                                    // what is known here, to applications
  std::unique_ptr<statetransfer::StateResponder> responder_;
  std::unique_ptr<statetransfer::StateTransfer> state_transfer_;  // null: switched off
  std::unique_ptr<delivery::DeliverClient> deliver_;              // while this node leads, or has left its leader
  base::Handle watched_delivery_;  // keeps gossip from fetching what an orderer is sending
  std::unique_ptr<election::LeaderElection> election_;
  std::unique_ptr<HandOver> hand_over_;
  std::unique_ptr<LagWatch> lag_;
  std::unique_ptr<LeaderWatch> leader_watch_;  // null without election
  std::unique_ptr<OrderedLedger> ordered_;     // null: not offered
  base::Handle relayed_;
  std::unique_ptr<SupplyMonitor> supply_;  // null: ordered_ has its own
};

}  // namespace grapevine::node
