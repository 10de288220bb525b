// Everything that a peer does for one channel. Blocks from gossip, state transfer and the ordering service are verified
// and appended to the ledger, then validated, and then served to applications and other peers.
//
// The "supply" is the flow of new blocks to this peer.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "committer/channel_view.h"
#include "committer/committer.h"
#include "config/configuration.h"
#include "delivery/deliver_client.h"
#include "delivery/orderer_stream.h"
#include "election/leader_election.h"
#include "ledger/ledger.h"
#include "msp/message_crypto.h"
#include "node/agreement/agreement.h"
#include "node/applications/channel_chaincodes.h"
#include "node/applications/held_private_blocks.h"
#include "node/applications/incomplete_collections.h"
#include "node/arrivals/arrival_log.h"
#include "node/blocks/block_appender.h"
#include "node/blocks/snapshot_folder.h"
#include "node/relay/ordered_ledger.h"
#include "node/serving/listing.h"
#include "node/serving/serving_state.h"
#include "node/supply/supply_monitor.h"
#include "privatedata/private_data.h"
#include "services/queries/snapshot_requests.h"
#include "statetransfer/state_responder.h"
#include "statetransfer/state_transfer.h"

namespace grapevine::node {

class BlockRepair;
class BlockSupply;
class BlockUpkeep;
class ChannelServing;
class SnapshotQueue;
class UnseenOrganizationLog;
struct ChannelContext;

// The parts of a channel configuration that gossip and block delivery need.
struct AppliedConfiguration {
  channel::JoinMessage join;
  delivery::OrdererSources orderers;
  // If this is null, the channel's blocks are not served to other peers as an orderer would serve them.
  msp::ChannelConfigPtr config{};
};

// What a node needs to take part in a channel. The ledger is borrowed, holds at least the genesis block, and must
// outlive the node. The caller has already applied the ledger's newest configuration.
struct ChannelSetup {
  // Applies a committed configuration block, first its MSPs and policies and then its TLS roots, and returns the
  // result. All known identities are validated again afterwards.
  using ApplyConfiguration = std::function<base::Result<AppliedConfiguration>(const base::Bytes& config_block)>;
  using OnCommitted = std::function<void(std::uint64_t number)>;  // Reports a durable block; may leave the channel.
  // Reports that `apply` or `check_configs` has refused a committed block. Rather than trust the identities of a wrong
  // configuration, the node has left the channel, and no longer uses its ledger or configuration.
  using OnStopped = std::function<void(const base::Error& reason)>;

  std::string name;
  ledger::Ledger& ledger;
  AppliedConfiguration configuration;  // the current one
  ApplyConfiguration apply;
  OnCommitted committed;
  // This store holds private data, and is borrowed like the ledger. If it is null, pushed private data is refused.
  base::KeyValueIndex* private_data = nullptr;
  // This folder holds the world state, and is borrowed like the ledger. If it is null, the peer stores and forwards
  // blocks without validating their transactions.
  committer::StateFolder* state = nullptr;
  OnStopped stopped = {};
  // If there is no `state`, this gives the private data component a chain that was validated elsewhere. It must stay
  // valid for as long as the channel is joined.
  committer::GetStateView state_view = {};
  // Makes the private data store wait for the last job from the previous time that the channel was joined. Pass the
  // same object each time within a process; it is borrowed like the ledger. Null means that no such job is running.
  std::weak_ptr<const void>* previous_private_store = nullptr;
  // If this is set, the check of the stored configuration updates is incomplete. It runs on a worker until it succeeds,
  // and the status reports its errors. One with the cause kRefusedUpdate stops the channel.
  std::function<base::Result<void>(const ledger::BlockStore&)> check_configs{};
};

// The settings of a channel's components. All channels of a node share them.
struct ChannelSettings {
  BlockAppenderConfig appender;  // Channel fills in the channel's name.
  election::ElectionConfig election;
  statetransfer::StateTransferConfig state;
  // Incarnation sets small_gap_blocks to the largest gap that gossip can repair by itself.
  statetransfer::StateTransferLimits state_limits;
  delivery::DeliverClientConfig deliver;
  std::vector<delivery::OrdererOverride> orderer_overrides;
  privatestore::PrivateDataConfig private_data{};
  privatestore::PrivateDataLimits private_data_limits{};
  committer::CommitterConfig committer{};
  AgreementConfig agreement{};
  SupplyConfig supply{};
  ListingConfig listing{};  // Incarnation sets this to its own.
  config::BlockFilesConfig blocks{.scrub_interval = {}};
  base::Duration state_info_interval = std::chrono::seconds(4);  // Incarnation sets this to that of gossip.
};

// Lets the channels of a node take turns with the background work on their block files.
struct UpkeepPace {
  base::SteadyTime next_turn{};
  bool is_busy = false;
};

// What the channels of a node need to serve applications.
struct ApplicationParts {
  base::Environment environment;   // the peer's
  committer::ChannelViews& views;  // Each channel reports here when its view opens and closes.
  ChannelChaincodes::Parts chaincodes;
  SnapshotFolder* snapshots = nullptr;  // If this is null, no snapshots are made.
};

// The components that a channel uses. They are borrowed and must outlive it.
struct ChannelParts {
  channel::GossipService& gossip;
  msp::MessageCrypto& crypto;
  delivery::Dialer& orderers;
  base::Bytes identity;                            // this peer's serialised identity
  const ApplicationParts* applications = nullptr;  // If this is null, applications are not served.
  bool is_relay = false;                           // Blocks are served to other peers as an orderer would.
  ArrivalLog* arrivals = nullptr;                  // records blocks that did not come by gossip; may be null
  UpkeepPace* upkeep = nullptr;                    // may be null
};

// Says where a channel's blocks come from and how fast, as measured over the last few seconds.
struct SupplyStatus {
  std::uint64_t known_height = 0;      // the height of other peers, or this peer's if that is greater
  base::Endpoint source{};             // the orderer, or a faster peer that is ahead; empty if there is none
  std::uint64_t bytes_per_second = 0;  // for a peer, this includes its other channels
  std::string trouble{};               // set while the channel is behind and does not advance
};

// Another organisation of a channel, of which this peer sees no living member in that channel.
struct UnseenOrganization {
  std::string msp_id{};
  std::string cause{};   // notMember, hidden, notJoined, unreachable, connecting or noAnchorPeer
  std::string reason{};  // This is a text for operators. It may quote other peers.
};

// A channel's status, for `grapevine channel getinfo`, `node status` and tests.
struct ChannelStatus {
  std::uint64_t height = 0;
  std::string current_hash;   // raw bytes
  bool leader = false;        // This peer is its organisation's leader.
  wire::PkiId leader_pki_id;  // empty if no leader is known
  std::optional<delivery::DeliverState> deliver;
  statetransfer::StateTransferProgress state_transfer;
  std::optional<base::Error> trouble;                      // why blocks cannot be stored at the moment
  privatestore::StoreUse private_data{};                   // the contents of the transient store
  std::uint64_t missing_private_data = 0;                  // committed private write sets that this peer lacks
  std::string private_data_trouble{};                      // why more may be missing, or empty
  std::optional<committer::CommitterStatus> validation{};  // the state of validation; empty if it is off
  std::optional<Agreement> agreement{};                    // the last equal comparison of the world state
  // This says why no block can arrive, and what would help. It is empty if one can, or if it is too early to say.
  std::string obstacle{};
  SupplyStatus supply{};
  std::string agreement_trouble{};     // See AgreementCheck::trouble.
  std::string block_damage{};          // names the damaged blocks and the remedy, or is empty
  std::string awaited_private_data{};  // names what applications wait for, or is empty
};

// The ChannelTable owns one for each running channel. The constructor joins the channel's gossip and starts all
// components, so there is nothing else to call. Errors appear in status(), except that a configuration block that
// cannot be applied is reported through ChannelSetup::stopped, which must be set.
//
// Use it on one executor. Destroying it ends the calls of applications, keeps the ledger, and does not leave the
// channel's gossip: Incarnation::LeaveChannel does that too.
class Channel {
 public:
  Channel(base::Environment environment, ChannelParts parts, ChannelSetup setup, ChannelSettings config);
  ~Channel();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  const std::string& name() const { return setup_.name; }
  ChannelStatus status() const;
  // Returns them in the order of their MSP ids. They are no fault, because an organisation need not have peers.
  std::vector<UnseenOrganization> FindUnseenOrganizations() const;
  const ledger::Ledger& ledger() const { return setup_.ledger; }
  // Tests and embedding programs offer blocks from other sources here.
  ledger::BlockSink& blocks() { return appender_; }
  // Returns which block was last rejected, and why. Another source may still offer a valid copy of it.
  const std::optional<base::Error>& last_refusal() const { return appender_.last_refusal(); }
  bool keeps_private_data() const { return private_data_ != nullptr; }
  // These return null if the channel has no store for private data.
  const privatedata::PrivateData* private_data() const { return private_data_.get(); }
  privatedata::PrivateData* private_data() { return private_data_.get(); }
  // Reports that the private data store was damaged, and now holds only what could be recovered.
  void PrivateDataWasRepaired() {
    if (private_data_) private_data_->StoreWasRepaired();
  }
  // Returns whether validated blocks are not shown, because their private data is being fetched or stored.
  bool is_held_for_private_data() const { return committer_ && committer_->shown().height < committer_->height(); }
  // Returns the progress of validation.
  ChannelProgress progress() const;
  // Returns what the channel does for applications, as of the last UpdateServing.
  const ServingStatus& serving() const;
  // Finds the serving state anew. `peer_fault` is empty unless the whole peer has a fault.
  void UpdateServing(const std::string& peer_fault);
  // Tells other peers whether discovery may list this one in the channel, if that has changed.
  void UpdateWithdrawal();
  // Skips the waits of a start, because an earlier node of this process has served the channel.
  void ResumeServing();
  // Names the Fabric peers that need a restart because a rescue has supplied them. It is empty without any.
  std::string rescue_trouble() const;
  // Returns whether new blocks reach this peer.
  bool is_supplied() const { return ordered_ ? ordered_->is_supplied() : monitor_->is_supplied(); }
  // Lets another peer be elected, and pulls blocks until then. Returns false unless that has begun with this call.
  bool Resign();
  // Sets OrdererSources::declared until the next configuration is applied.
  void SetDeclaredOrderers(std::vector<delivery::OrdererAddress> orderers);
  // Sets whether this peer leads, for a program that chooses leaders itself. It is ignored if leaders are elected.
  void SetStaticLeader(bool leads);
  // Ends a dispute about the world state on the operator's command. Returns false if there is none.
  bool DismissDispute() { return agreement_ && agreement_->DismissDispute(); }
  // Returns the component that validates the blocks and keeps the world state, or null if validation is off.
  committer::Committer* committer() { return committer_.get(); }
  // Returns the orderers that take transactions.
  services::OrderingService FindOrderers() const;
  // Returns what applications see, or null unless they are served. The view opens once the genesis block or the
  // snapshot is validated and the ledger is not being restored. A rebuild of the world state closes it, and opens
  // another.
  committer::ChannelView* view() { return view_.get(); }
  // Returns null while there is no view.
  ChannelChaincodes* chaincodes() const { return chaincodes_.get(); }
  // These return null if the channel does not offer that service.
  services::PrivateBlocks* private_blocks() { return private_blocks_.get(); }
  services::SnapshotRequests* snapshots();
  services::OrderedChannel* ordered() { return ordered_.get(); }
  // Reads like Ledger::ReadBlocks. The blocks carry this node's validation results, never another peer's.
  base::Handle ReadBlocks(std::uint64_t first, std::uint64_t last, std::size_t max_bytes,
                          ledger::Done<std::vector<base::Bytes>> done) const;

 private:
  ChannelContext context() const;
  void PassOn(std::uint64_t number, const msp::Block& block, ledger::BlockOrigin origin);
  void Committed(std::uint64_t number, const base::Bytes& block, bool is_config);
  base::Result<void> ApplyConfiguration(const base::Bytes& block);
  void OpenPrivateData();
  void OfferToApplications();
  void UpdateView();
  void UpdateStanding();
  void OpenView();
  void CloseView();
  void WatchSupply();
  Supply UpdateSupply();
  void MaintainBlocks();
  void ConfigureOrdered();

  base::Environment environment_;
  ChannelParts parts_;
  ChannelSetup setup_;
  ChannelSettings config_;
  BlockAppender appender_;
  std::unique_ptr<committer::Committer> committer_;  // null if validation is off
  base::Handle growth_;
  std::unique_ptr<ChannelServing> serving_;
  std::unique_ptr<AgreementCheck> agreement_;                  // null if validation is off
  std::unique_ptr<privatedata::PrivateData> private_data_;     // null without a store for private data
  std::optional<privatestore::CommittedReader> shown_values_;  // keeps the values that later blocks remove
  std::unique_ptr<IncompleteCollections> incomplete_;          // null without private data or validation
  std::unique_ptr<HeldPrivateBlocks> private_blocks_;          // null without private data or validation
  std::unique_ptr<committer::ChannelView> view_;
  std::unique_ptr<ChannelChaincodes> chaincodes_;
  base::Handle view_closing_;  // This closes the view while everything that its calls use is still there.
  base::Handle view_growth_;   // This ends first, so that nothing opens the view again.
  std::unique_ptr<SnapshotQueue> snapshots_;
  std::unique_ptr<statetransfer::StateResponder> responder_;
  std::unique_ptr<BlockSupply> supply_;
  std::unique_ptr<OrderedLedger> ordered_;  // null unless blocks are served as an orderer would
  std::unique_ptr<UnseenOrganizationLog> unseen_log_;
  std::unique_ptr<BlockUpkeep> upkeep_;
  std::unique_ptr<BlockRepair> repair_;
  std::unique_ptr<SupplyMonitor> monitor_;  // null if ordered_ is set, which has its own monitor
};

}  // namespace grapevine::node
