#include "node/channel_peer.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "channel/config_update.h"
#include "delivery/orderer_endpoints.h"
#include "election/standby.h"
#include "follower/collection_lookup.h"
#include "node/blocks/block_repair.h"
#include "node/blocks/block_upkeep.h"
#include "node/judged_chain.h"
#include "node/leading/hand_over.h"
#include "node/leading/leader_watch.h"
#include "node/serving/chain_heights.h"
#include "node/serving/lag_watch.h"
#include "node/serving/serving_rule.h"
#include "statetransfer/leader_push.h"
#include "statetransfer/rescue.h"

namespace grapevine::node {

namespace {

BlockCommitterConfig WithChannel(BlockCommitterConfig config, const std::string& channel) {
  config.channel = channel;
  return config;
}

}  // namespace

ChannelPeer::ChannelPeer(base::Environment environment, ChannelPeerParts parts, ChannelSetup setup,
                         ChannelPeerConfig config)
    : environment_(std::move(environment)),
      parts_(std::move(parts)),
      setup_(std::move(setup)),
      config_(std::move(config)),
      committer_(base::WithLogger(environment_, "gossip.state"), parts_.crypto, setup_.ledger,
                 WithChannel(config_.committer, setup_.name),
                 {.verified = [this](std::uint64_t number, const msp::Block& block,
                                     ledger::BlockOrigin origin) { PassOn(number, block, origin); },
                  .committed = [this](std::uint64_t number, const base::Bytes& block,
                                      bool is_config) { Committed(number, block, is_config); },
                  .refused =
                      [this](std::uint64_t number) {
                        if (auto* channel = parts_.gossip.FindChannel(setup_.name)) channel->blocks().Discard(number);
                      }}) {
  committer_.SetEpoch(setup_.configuration.join.sequence);
  parts_.gossip.JoinChannel(setup_.name, setup_.configuration.join, committer_);
  PrepareServing();
  Advertise();
  UpdateWithdrawal();
  if (setup_.state != nullptr) {
    AdvertiseChaincodes({services::LifecycleOfNode()});
    follower_ =
        std::make_unique<follower::Follower>(base::WithLogger(environment_, "committer"), setup_.ledger, *setup_.state,
                                             setup_.name, config_.follower, setup_.configuration.config);
    follower_->SetStoredConfig(setup_.configuration.config);
    growth_ = follower_->OnGrowth([this] {
      Advertise();
      if (!private_data_) return;
      shown_values_ = private_data_->reader().PinnedAt(follower_->shown().height);
      private_data_->HeightChanged();
    });
    agreement_ = std::make_unique<AgreementCheck>(base::WithLogger(environment_, "committer"), parts_.gossip,
                                                  *follower_, setup_.name, config_.agreement);
  }
  if (setup_.private_data != nullptr) OpenPrivateData();
  if (follower_ && parts_.services != nullptr) OfferToApplications();
  statetransfer::StateResponderParts responder{
      .gossip = parts_.gossip,
      .crypto = parts_.crypto,
      .ledger = setup_.ledger,
      .read_blocks = [this](std::uint64_t first, std::uint64_t last, std::size_t max_bytes, auto done) {
        return ReadBlocks(first, last, max_bytes, std::move(done));
      }};
  if (private_data_ && private_data_->companion() != nullptr) {
    responder.find_private_data = [this](const comm::ConnectionInfo& requester, std::uint64_t first, std::uint64_t end,
                                         std::size_t max_bytes, auto done) {
      return private_data_->companion()->Find(requester, first, end, max_bytes, std::move(done),
                                              setup_.ledger.height());
    };
  }
  responder_ = std::make_unique<statetransfer::StateResponder>(base::WithLogger(environment_, "gossip.state"),
                                                               std::move(responder), setup_.name, config_.state,
                                                               config_.state_limits);
  if (config_.state.enabled) StartStateTransfer();
  StartSenders();
  election_ = std::make_unique<election::LeaderElection>(
      environment_, parts_.gossip, setup_.name, config_.election, [this] { return setup_.ledger.height(); },
      election::LeaderElection::Observers{.gained = [this](election::Term term) { StartDelivery(term); },
                                          .lost =
                                              [this](election::Term) {
                                                deliver_.reset();
                                                UpdateFollowerDelivery();
                                              }});
  WatchSupply();
  ServeSiblings();
  MaintainBlocks();
}

void ChannelPeer::OpenPrivateData() {
  // Calls wait for all blocks of an orderer in this process, so they would fail during a long wait.
  if (config_.follower.ordered_height) config_.private_data.waits_one_round = true;
  private_data_ = std::make_unique<privatedata::PrivateData>(
      base::WithLogger(environment_, "gossip.privdata"),
      privatedata::PrivateDataParts{
          .gossip = parts_.gossip,
          .crypto = parts_.crypto,
          .ledger = setup_.ledger,
          .index = *setup_.private_data,
          .is_undefined =
              [this](const std::string& chaincode, const std::string& collection, std::uint64_t height, auto done) {
                return follower_ == nullptr ? std::nullopt
                                            : follower::LooksUndefined(*follower_, config_.follower.database, chaincode,
                                                                       collection, height, std::move(done));
              },
          .chain = follower_ ? ChainOf(*follower_, setup_.ledger) : setup_.judged,
          .previous_store = setup_.previous_private_store,
          .collections_height =
              [this] {
                // The follower knows the changes of those blocks only that were stored while it ran.
                const bool knows_changes = follower_ && follower_->work_state() == follower::FollowerState::kCurrent &&
                                           !follower_->is_rebuilding();
                return knows_changes ? std::max(follower_->height(), follower_->collections_height({}))
                                     : setup_.ledger.height();
              }},
      setup_.name, config_.private_data, config_.private_data_limits);
  if (!follower_) return;
  follower_->ShowAfter(std::bind_front(&privatedata::PrivateData::IsAwaited, private_data_.get()),
                       std::bind_front(&privatedata::PrivateData::WaitEnd, private_data_.get()));
  private_data_->Observe([this] { follower_->AwaitedChanged(); }).Detach();
  agreement_->YieldWhile([this] { return private_data_->has_slow_pushes(); });
}

void ChannelPeer::MaintainBlocks() {
  const base::Environment environment = base::WithLogger(environment_, "blkstorage");
  upkeep_ = std::make_unique<BlockUpkeep>(environment, setup_.ledger, setup_.name, config_.blocks, parts_.upkeep,
                                          setup_.state);
  repair_ = std::make_unique<BlockRepair>(BlockRepair::Parts{.context = MakeOrdererContext("blkstorage"),
                                                             .gossip = parts_.gossip,
                                                             .ledger = setup_.ledger,
                                                             .find_orderers = [this] { return FindBlockSources(); },
                                                             .repaired = [this] { upkeep_->FileRepaired(); }});
}

// Starts the components that monitor whether blocks keep arriving, and that replace a slow or cut-off leader.
void ChannelPeer::WatchSupply() {
  if (channel::Channel* joined = parts_.gossip.FindChannel(setup_.name)) {
    watched_delivery_ = joined->blocks().transfers()->WatchOrderer(
        [this] { return deliver_ ? deliver_->progress() : base::StreamProgress(); });
  }
  hand_over_ = std::make_unique<HandOver>(base::WithLogger(environment_, "gossip.election"), setup_.name,
                                          config_.supply, *election_);
  lag_ = std::make_unique<LagWatch>(base::WithLogger(environment_, "peer"), setup_.name, config_.supply, parts_.gossip);
  if (config_.election.use_leader_election) {
    leader_watch_ =
        std::make_unique<LeaderWatch>(LeaderWatch::Parts{.context = MakeOrdererContext("gossip.election"),
                                                         .gossip = parts_.gossip,
                                                         .election = *election_,
                                                         .blocks = committer_,
                                                         .find_orderers = [this] { return FindBlockSources(); }},
                                      config_.supply.interval, config_.election.leader_alive_threshold);
  }
  if (parts_.relay != nullptr && setup_.configuration.config != nullptr) {
    OfferToPeers();
  } else {
    supply_ = std::make_unique<SupplyMonitor>(
        environment_.executor, config_.supply, [this] { return LookAtSupply(); }, nullptr);
  }
}

ChannelPeer::~ChannelPeer() = default;

void ChannelPeer::OfferToApplications() {
  if (private_data_) {
    private_blocks_ = std::make_unique<HeldPrivateBlocks>(
        environment_, *private_data_, *follower_, ChainOf(*follower_, setup_.ledger),
        HeldPrivateBlocksConfig{.max_wait = private_data_->listener_wait()});
  }
  offered_ = parts_.services->Offer(setup_.name, *follower_, parts_.members, private_blocks_.get(),
                                    {.endorsed = EndorsedParts{.ledger = setup_.ledger,
                                                               .private_data = private_data_.get(),
                                                               .advertise =
                                                                   [this](std::vector<wire::Chaincode> chaincodes) {
                                                                     AdvertiseChaincodes(std::move(chaincodes));
                                                                   }},
                                     .orderers = [this] { return FindOrderers(); }});
}

void ChannelPeer::StartDelivery(std::optional<election::Term> term) {
  if (term) {
    environment_.log.Info("Elected as a leader, starting delivery service for channel {} (term {})", setup_.name,
                          *term);
  }
  push_->ExpectBacklog();
  deliver_ = std::make_unique<delivery::DeliverClient>(
      environment_, delivery::DeliverParts{.dialer = parts_.orderers, .crypto = parts_.crypto, .blocks = committer_},
      delivery::DeliverOptions{.channel = setup_.name,
                               .identity = parts_.identity,
                               .config = config_.deliver,
                               .overrides = config_.orderer_overrides,
                               .gives_up = term && config_.election.use_leader_election,
                               .limits = {}},
      setup_.configuration.orderers, [this, term](const base::Error& error) {
        environment_.log.Renamed("deliveryClient")
            .Warn("blocks of channel {} are no longer pulled: {}", setup_.name, error.message);
        if (term) election_->Yield(*term);
        deliver_.reset();
      });
}

void ChannelPeer::OfferToPeers() {
  ordered_ = std::make_unique<OrderedLedger>(
      base::WithLogger(environment_, "peer"), setup_.name, setup_.ledger, [this] { return LookAtSupply(); },
      config_.supply);
  ConfigureOrdered();
  relayed_ = parts_.relay->Offer(setup_.name, *ordered_);
}

void ChannelPeer::ConfigureOrdered() { ordered_->Configure(setup_.configuration.config, FindOrderers()); }

services::OrderingService ChannelPeer::FindOrderers() const {
  const delivery::OrdererSources& sources = setup_.configuration.orderers;
  return {.orderers = delivery::OrdererAddresses(sources, config_.orderer_overrides),
          .is_byzantine = sources.consensus_type == "BFT"};
}

std::vector<delivery::OrdererAddress> ChannelPeer::FindBlockSources() const {
  return delivery::BlockSources(setup_.configuration.orderers, config_.orderer_overrides);
}

void ChannelPeer::SetDeclaredOrderers(std::vector<delivery::OrdererAddress> orderers) {
  setup_.configuration.orderers.declared = std::move(orderers);
  if (deliver_) deliver_->SetSources(setup_.configuration.orderers);
}

delivery::OrdererStreamContext ChannelPeer::MakeOrdererContext(const char* logger) const {
  return {base::WithLogger(environment_, logger),
          parts_.orderers,
          parts_.crypto,
          setup_.name,
          parts_.identity,
          config_.deliver.conn_timeout};
}

// Runs the periodic checks of the block sources, and returns their state. A peer that pulls from an orderer believes
// only the heights of its own organisation. Any other peer has only gossip to go by, and believes all of them.
Supply ChannelPeer::LookAtSupply() {
  const bool pulls = deliver_ != nullptr;
  const PeerHeights claimed = FindPeerHeights(parts_.gossip, setup_.name);
  Supply supply{.height = setup_.ledger.height(), .known = pulls ? claimed.sibling : claimed.greatest};
  supply.has_source = supply.known > 0;
  if (pulls) {
    const delivery::DeliverState state = deliver_->state();
    supply.has_source = !state.endpoint.empty();
    supply.failures = state.failures;
  }
  if (deliver_) deliver_->SetPeersHeight(claimed.greatest);
  if (!committer_.health()) supply.has_source = false;
  hand_over_->Look(supply, election_->is_leader() ? deliver_.get() : nullptr);
  if (leader_watch_) leader_watch_->Look();
  UpdateFollowerDelivery();
  UpdateStandby(claimed.second_greatest);
  lag_->Look(supply.height, std::max({claimed.sibling, claimed.half_of_others, heights_->orderers()}), deliver_.get());
  return supply;
}

// Explains why no blocks can arrive, if waiting will not help. Orderers or peers that are merely down do not count.
std::string ChannelPeer::FindObstacle() const {
  const bool is_refused = deliver_ != nullptr && deliver_->is_refused();
  if (is_supplied() && !is_refused) return {};
  const std::string& organization = parts_.gossip.Self().organization;
  const channel::Channel* channel = parts_.gossip.FindChannel(setup_.name);
  const bool is_member = channel != nullptr && channel->IsOrgInChannel(organization);
  const std::string not_member = fmt::format("{} is not in the channel as its configuration {} has it", organization,
                                             setup_.configuration.join.sequence);
  if (deliver_ != nullptr) {
    if (FindBlockSources().empty()) {
      return "the channel's configuration names no orderer; leave the channel and join it by the newest configuration "
             "block (peer channel fetch config)";
    }
    if (is_member && is_refused) {
      return "every orderer refuses this peer with FORBIDDEN; check whether its certificate is revoked or has expired, "
             "and whether the channel's newest configuration lets its organisation read";
    }
    if (is_member || is_supplied()) return {};
    return not_member +
           ", and the ordering service gives no later one; if its addresses have changed, declare them in "
           "grapevine.channels; otherwise have the organisation added, or leave the channel";
  }
  if (config_.election.use_leader_election) return {};
  constexpr std::string_view kRemedy = "set peer.gossip.useLeaderElection or peer.gossip.orgLeader to true";
  if (!is_member) {
    return fmt::format("{}, and only a peer that pulls from the ordering service hears of a later one; {}", not_member,
                       kRemedy);
  }
  if (!parts_.gossip.PeersOfChannel(setup_.name).empty()) return {};
  return fmt::format(
      "this peer does not pull from the ordering service, and sees no other peer of the channel; {}, or correct "
      "peer.gossip.bootstrap",
      kRemedy);
}

base::Handle ChannelPeer::ReadBlocks(std::uint64_t first, std::uint64_t last, std::size_t max_bytes,
                                     ledger::Done<std::vector<base::Bytes>> done) const {
  return environment_.workers.Run(
      base::WorkKind::kDisk,
      [blocks = follower_ ? follower_->blocks() : follower::JudgedBlocks(setup_.ledger.reader(), nullptr, 0), first,
       last = std::min(last, setup_.ledger.height() - 1), max_bytes] { return blocks.ReadAny(first, last, max_bytes); },
      std::move(done));
}

// Hands a newly verified block that did not come by gossip to the components that pass blocks on.
void ChannelPeer::PassOn(std::uint64_t number, const msp::Block& block, ledger::BlockOrigin origin) {
  if (parts_.arrivals != nullptr && parts_.arrivals->is_read()) {
    parts_.arrivals->Add(setup_.name, number, origin, deliver_ ? deliver_->state().endpoint : base::Endpoint());
  }
  if (ordered_ && !committer_.is_storing_configuration()) ordered_->Storing(number, block);
  if (origin != ledger::BlockOrigin::kOrderer ||
      !delivery::PassesBlocksOn(config_.deliver, setup_.configuration.orderers)) {
    return;
  }
  if (channel::Channel* joined = parts_.gossip.FindChannel(setup_.name);
      joined && deliver_ && !election_->is_leader()) {
    return joined->blocks().Keep(number, block);  // The leader pushes it.
  }
  if (deliver_) {
    // The count of failures is reset only after the first block of a new stream.
    if (deliver_->state().failures > 0) push_->ExpectBacklog();
    return push_->Push(number, block);
  }
  if (const auto given = parts_.gossip.GossipBlock(setup_.name, number, block); !given) {
    environment_.log.Warn("block {} of channel {} is not passed on: {}", number, setup_.name, given.error().message);
  }
}

void ChannelPeer::Committed(std::uint64_t number, const base::Bytes& block, bool is_config) {
  if (is_config) {
    if (const auto applied = ApplyConfiguration(block); !applied) {
      const auto stopped = setup_.stopped;  // Call a copy, because the callback destroys this object.
      return stopped(base::Wrap(applied.error(), "the configuration of block {} cannot be applied", number).error());
    }
  }
  Advertise();
  if (parts_.services != nullptr) parts_.services->BlockStored(setup_.name, number, block);
  if (follower_) follower_->TakeStoredBlock(number, block);
  // If validation is on, the private data component is told later, when the block has been validated.
  if (private_data_ && !follower_) private_data_->HeightChanged();
  if (ordered_) ordered_->HeightChanged();
  upkeep_->BlockStored();
  const auto committed = setup_.committed;  // Call a copy, because the callback may destroy this object.
  if (committed) committed(number);
}

base::Result<void> ChannelPeer::ApplyConfiguration(const base::Bytes& block) {
  auto configuration = setup_.apply(block);
  if (!configuration) return std::unexpected(configuration.error());
  setup_.configuration = std::move(*configuration);
  if (follower_) follower_->SetStoredConfig(setup_.configuration.config);
  committer_.SetEpoch(setup_.configuration.join.sequence);
  channel::ReconfigureGossip(parts_.gossip, setup_.name, setup_.configuration.join);
  if (deliver_) deliver_->SetSources(setup_.configuration.orderers);
  if (ordered_ && setup_.configuration.config) ConfigureOrdered();
  return {};
}

ChannelStatus ChannelPeer::status() const {
  ChannelStatus status;
  status.height = setup_.ledger.height();
  status.current_hash = setup_.ledger.current_hash();
  status.leader = election_->is_leader();
  status.leader_pki_id = election_->leader();
  if (deliver_) status.deliver = deliver_->state();
  if (state_transfer_) status.state_transfer = state_transfer_->progress();
  if (const auto& health = committer_.health(); !health) status.trouble = health.error();
  if (private_data_) {
    status.private_data = private_data_->use();
    status.missing_private_data = private_data_->health().missing();
    status.private_data_trouble = private_data_->health().trouble();
    if (const privatedata::SetPlace* set = private_data_->FindAwaited()) {
      status.awaited_private_data = fmt::format("block {}, transaction {}, chaincode {}, collection {}", set->block,
                                                set->transaction, set->chaincode, set->collection);
    }
  }
  if (follower_) status.judgement = follower_->status();
  if (agreement_) {
    status.agreement = agreement_->last();
    status.agreement_trouble = agreement_->trouble();
  }
  status.block_damage = repair_->trouble();
  if (status.block_damage.empty()) status.block_damage = upkeep_->trouble();
  status.obstacle = FindObstacle();
  status.supply = lag_->status();
  status.supply.known_height = std::max(status.supply.known_height, status.height);
  if (status.trouble || !status.obstacle.empty()) status.supply.trouble.clear();  // these name the cause
  if (!status.supply.trouble.empty() && !config_.state.enabled && !config_.state.rescue &&
      FindPeerHeights(parts_.gossip, setup_.name).sibling > status.height) {
    status.supply.trouble +=
        "; set grapevine.gossip.rescue to true to get the blocks from this organisation's peers, "
        "or beside Fabric 3 peer.gossip.state.enabled";
  }
  return status;
}

}  // namespace grapevine::node
