#include "node/channel.h"

#include <algorithm>
#include <utility>

#include "channel/config_update.h"
#include "committer/collection_lookup.h"
#include "node/applications/awaited_data.h"
#include "node/applications/committer_view.h"
#include "node/blocks/block_repair.h"
#include "node/blocks/block_upkeep.h"
#include "node/blocks/snapshot_queue.h"
#include "node/serving/channel_serving.h"
#include "node/serving/unseen_organizations.h"
#include "node/supply/block_supply.h"
#include "privatestore/reading/committed_values.h"
#include "services/members.h"

namespace grapevine::node {

namespace {

// The result borrows the committer, and returns null while no block is validated.
committer::GetStateView ChainOf(const committer::Committer& committer) {
  return [&committer] {
    return committer.height() == 0 ? nullptr : std::make_unique<privatestore::HeldState>(committer.blocks());
  };
}

BlockAppenderConfig WithChannel(BlockAppenderConfig config, const std::string& channel) {
  config.channel = channel;
  return config;
}

}  // namespace

Channel::Channel(base::Environment environment, ChannelParts parts, ChannelSetup setup, ChannelSettings config)
    : environment_(std::move(environment)),
      parts_(std::move(parts)),
      setup_(std::move(setup)),
      config_(std::move(config)),
      appender_(base::WithLogger(environment_, "gossip.state"), parts_.crypto, setup_.ledger,
                WithChannel(config_.appender, setup_.name),
                {.verified = [this](std::uint64_t number, const msp::Block& block,
                                    ledger::BlockOrigin origin) { PassOn(number, block, origin); },
                 .committed = [this](std::uint64_t number, const base::Bytes& block,
                                     bool is_config) { Committed(number, block, is_config); },
                 .refused =
                     [this](std::uint64_t number) {
                       if (auto* channel = parts_.gossip.FindChannel(setup_.name)) channel->blocks().Discard(number);
                     }}) {
  appender_.SetEpoch(setup_.configuration.join.sequence);
  parts_.gossip.JoinChannel(setup_.name, setup_.configuration.join, appender_);
  serving_ = std::make_unique<ChannelServing>(context(), [this] { UpdateStanding(); });
  serving_->AdvertiseHeight();
  serving_->UpdateWithdrawal();
  if (setup_.state != nullptr) {
    serving_->AdvertiseChaincodes({services::LifecycleOfNode()});
    committer_ = std::make_unique<committer::Committer>(base::WithLogger(environment_, "committer"), setup_.ledger,
                                                        *setup_.state, setup_.name, config_.committer,
                                                        setup_.configuration.config);
    committer_->SetStoredConfig(setup_.configuration.config);
    growth_ = committer_->OnGrowth([this] {
      serving_->AdvertiseHeight();
      if (!private_data_) return;
      shown_values_ = private_data_->reader().PinnedAt(committer_->shown().height);
      private_data_->HeightChanged();
    });
    agreement_ = std::make_unique<AgreementCheck>(base::WithLogger(environment_, "committer"), parts_.gossip,
                                                  *committer_, setup_.name, config_.agreement);
  }
  if (setup_.private_data != nullptr) OpenPrivateData();
  serving_->SetComponents(committer_.get(), private_data_.get());
  if (committer_ && parts_.applications != nullptr) OfferToApplications();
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
  supply_ = std::make_unique<BlockSupply>(context(), appender_, std::bind_front(&Channel::ReadBlocks, this));
  WatchSupply();
  MaintainBlocks();
  unseen_log_ = std::make_unique<UnseenOrganizationLog>(context());
}

void Channel::OpenPrivateData() {
  // Calls wait for all blocks of an orderer in this process, so they would fail during a long wait.
  if (config_.committer.ordered_height) config_.private_data.waits_one_round = true;
  private_data_ = std::make_unique<privatedata::PrivateData>(
      base::WithLogger(environment_, "gossip.privdata"),
      privatedata::PrivateDataParts{
          .gossip = parts_.gossip,
          .crypto = parts_.crypto,
          .ledger = setup_.ledger,
          .index = *setup_.private_data,
          .is_undefined =
              [this](const std::string& chaincode, const std::string& collection, std::uint64_t height, auto done) {
                return committer_ == nullptr
                           ? std::nullopt
                           : committer::LooksUndefined(*committer_, config_.committer.database, chaincode, collection,
                                                       height, std::move(done));
              },
          .chain = committer_ ? ChainOf(*committer_) : setup_.state_view,
          .previous_store = setup_.previous_private_store,
          .collections_height =
              [this] {
                // The committer knows the changes of those blocks only that were stored while it ran.
                const bool knows_changes = committer_ &&
                                           committer_->work_state() == committer::CommitterState::kCurrent &&
                                           !committer_->is_rebuilding();
                return knows_changes ? std::max(committer_->height(), committer_->collections_height({}))
                                     : setup_.ledger.height();
              },
          .is_current =
              [this] {
                return is_supplied() && IsListed(serving().state) &&
                       serving_->orderers_height() <= setup_.ledger.height();
              },
          .ask_chain_end = [this](auto done) { return serving_->AskChainEnd(std::move(done)); }},
      setup_.name, config_.private_data, config_.private_data_limits);
  if (!committer_) return;
  committer_->ShowAfter(std::bind_front(&privatedata::PrivateData::IsAwaited, private_data_.get()),
                        std::bind_front(&privatedata::PrivateData::WaitEnd, private_data_.get()));
  private_data_->Observe([this] { committer_->AwaitedChanged(); }).Detach();
  incomplete_ = std::make_unique<IncompleteCollections>(base::WithLogger(environment_, "gossip.privdata"),
                                                        *private_data_, *committer_, setup_.name);
  agreement_->YieldWhile([this] { return private_data_->has_slow_pushes(); });
}

void Channel::MaintainBlocks() {
  const base::Environment environment = base::WithLogger(environment_, "blkstorage");
  upkeep_ = std::make_unique<BlockUpkeep>(environment, setup_.ledger, setup_.name, config_.blocks, parts_.upkeep,
                                          setup_.state);
  if (setup_.check_configs) upkeep_->CheckConfigs(setup_.check_configs, setup_.stopped);
  repair_ =
      std::make_unique<BlockRepair>(BlockRepair::Parts{.context = context().MakeOrdererContext("blkstorage"),
                                                       .gossip = parts_.gossip,
                                                       .ledger = setup_.ledger,
                                                       .find_orderers = [this] { return context().FindBlockSources(); },
                                                       .repaired = [this] { upkeep_->FileRepaired(); }});
}

// Starts the monitor that updates the supply at each interval.
void Channel::WatchSupply() {
  if (parts_.is_relay && setup_.configuration.config != nullptr) {
    ordered_ = std::make_unique<OrderedLedger>(
        base::WithLogger(environment_, "peer"), setup_.name, setup_.ledger, [this] { return UpdateSupply(); },
        config_.supply);
    ConfigureOrdered();
  } else {
    monitor_ = std::make_unique<SupplyMonitor>(
        environment_.executor, config_.supply, [this] { return UpdateSupply(); }, nullptr);
  }
}

Supply Channel::UpdateSupply() { return supply_->Update(serving_->orderers_height()); }

Channel::~Channel() = default;

ChannelContext Channel::context() const { return {environment_, parts_, setup_, config_, chaincodes_}; }

void Channel::UpdateServing(const std::string& peer_fault) {
  const PeerHeights peers = committer_ ? FindPeerHeights(parts_.gossip, setup_.name) : PeerHeights();
  serving_->Update(peer_fault, peers, supply_->is_refused());
  if (committer_) supply_->SetPeersHeight(peers.greatest);
  UpdateStanding();
}

ChannelProgress Channel::progress() const {
  return serving_->FindProgress(FindPeerHeights(parts_.gossip, setup_.name));
}

std::vector<UnseenOrganization> Channel::FindUnseenOrganizations() const {
  return ExplainUnseenOrganizations(context());
}

const ServingStatus& Channel::serving() const { return serving_->status(); }
void Channel::UpdateWithdrawal() { serving_->UpdateWithdrawal(); }
void Channel::ResumeServing() { serving_->Resume(); }

services::OrderingService Channel::FindOrderers() const { return context().FindOrderers(); }
services::SnapshotRequests* Channel::snapshots() { return snapshots_.get(); }
std::string Channel::rescue_trouble() const { return supply_->rescue_trouble(); }
bool Channel::Resign() { return supply_->election().Resign(); }
void Channel::SetStaticLeader(bool leads) { supply_->election().SetStaticLeader(leads); }

void Channel::OfferToApplications() {
  if (private_data_) {
    private_blocks_ =
        std::make_unique<HeldPrivateBlocks>(environment_, *private_data_, *committer_, ChainOf(*committer_),
                                            HeldPrivateBlocksConfig{.max_wait = private_data_->listener_wait()});
  }
  // This observer comes before those of the chaincodes and the snapshots, so that they see the new height in the view.
  view_growth_ = committer_->OnGrowth([this] { UpdateView(); });
  view_closing_ = base::Handle([this] { CloseView(); });
  if (const ApplicationParts& parts = *parts_.applications; parts.snapshots != nullptr) {
    snapshots_ = std::make_unique<SnapshotQueue>(parts.environment, *parts.snapshots, setup_.name, *committer_);
  }
}

// The height of a view never falls, so a rebuilt state gets a new one.
void Channel::UpdateView() {
  if (view_ && !MoveToShown(*view_, *committer_)) CloseView();
  if (!view_ && committer_->height() > 0 && !committer_->is_restored()) OpenView();
  UpdateStanding();
}

void Channel::UpdateStanding() {
  if (view_) view_->SetStanding(serving_->UpdateFirstCatchUp(), IsListed(serving().state));
}

void Channel::OpenView() {
  const ApplicationParts& parts = *parts_.applications;
  view_ = std::make_unique<committer::ChannelView>(
      environment_, SourcesOf(*committer_, private_data_ ? std::optional(private_data_->reader()) : std::nullopt));
  UpdateStanding();
  MoveToShown(*view_, *committer_);
  parts.views.opened.Tell(setup_.name, *view_);
  chaincodes_ = std::make_unique<ChannelChaincodes>(
      parts.environment, parts.chaincodes, setup_.name, *committer_, private_data_.get(),
      std::bind_front(&ChannelServing::AdvertiseChaincodes, serving_.get()));
  parts.environment.log.With("channel", setup_.name)
      .Info("channel {}: applications get its blocks and queries, {} blocks are validated", setup_.name,
            view_->height());
}

void Channel::CloseView() {
  const std::unique_ptr<committer::ChannelView> view = std::move(view_);
  if (view == nullptr) return;
  parts_.applications->views.closed.Tell(setup_.name, *view);
  chaincodes_.reset();
  parts_.applications->chaincodes.changed();
  serving_->AdvertiseChaincodes({services::LifecycleOfNode()});
}

void Channel::ConfigureOrdered() { ordered_->Configure(setup_.configuration.config, FindOrderers()); }

void Channel::SetDeclaredOrderers(std::vector<delivery::OrdererAddress> orderers) {
  setup_.configuration.orderers.declared = std::move(orderers);
  supply_->OrderersChanged();
}

base::Handle Channel::ReadBlocks(std::uint64_t first, std::uint64_t last, std::size_t max_bytes,
                                 ledger::Done<std::vector<base::Bytes>> done) const {
  return environment_.workers.Run(
      base::WorkKind::kDisk,
      [blocks = committer_ ? committer_->blocks() : committer::ValidatedBlocks(setup_.ledger.reader(), nullptr, 0),
       first, last = std::min(last, setup_.ledger.height() - 1),
       max_bytes] { return blocks.ReadAny(first, last, max_bytes); },
      std::move(done));
}

// Hands a newly verified block that did not come by gossip to the components that pass blocks on.
void Channel::PassOn(std::uint64_t number, const msp::Block& block, ledger::BlockOrigin origin) {
  if (parts_.arrivals != nullptr && parts_.arrivals->is_read()) {
    parts_.arrivals->Add(setup_.name, number, origin, supply_->source());
  }
  if (ordered_ && !appender_.is_storing_configuration()) ordered_->Storing(number, block);
  if (origin == ledger::BlockOrigin::kOrderer) supply_->PassOn(number, block);
}

void Channel::Committed(std::uint64_t number, const base::Bytes& block, bool is_config) {
  if (is_config) {
    if (const auto applied = ApplyConfiguration(block); !applied) {
      const auto stopped = setup_.stopped;  // Call a copy, because the callback destroys this object.
      return stopped(base::Wrap(applied.error(), "the configuration of block {} cannot be applied", number).error());
    }
  }
  serving_->AdvertiseHeight();
  if (view_) view_->BlockStored(number, block);
  if (committer_) committer_->TakeStoredBlock(number, block);
  // If validation is on, the private data component is told later, when the block has been validated.
  if (private_data_ && !committer_) private_data_->HeightChanged();
  if (ordered_) ordered_->HeightChanged();
  upkeep_->BlockStored();
  const auto committed = setup_.committed;  // Call a copy, because the callback may destroy this object.
  if (committed) committed(number);
}

base::Result<void> Channel::ApplyConfiguration(const base::Bytes& block) {
  GRAPEVINE_ASSIGN(setup_.configuration, setup_.apply(block));
  if (committer_) committer_->SetStoredConfig(setup_.configuration.config);
  appender_.SetEpoch(setup_.configuration.join.sequence);
  channel::ReconfigureGossip(parts_.gossip, setup_.name, setup_.configuration.join);
  supply_->OrderersChanged();
  if (ordered_ && setup_.configuration.config) ConfigureOrdered();
  return {};
}

ChannelStatus Channel::status() const {
  ChannelStatus status;
  status.height = setup_.ledger.height();
  status.current_hash = setup_.ledger.current_hash();
  if (const auto& health = appender_.health(); !health) status.trouble = health.error();
  if (private_data_) {
    status.private_data = private_data_->use();
    status.missing_private_data = private_data_->health().missing();
    status.private_data_trouble = private_data_->health().trouble();
    if (status.private_data_trouble.empty() && incomplete_) status.private_data_trouble = incomplete_->trouble();
    status.awaited_private_data =
        DescribeAwaitedData(*private_data_, committer_.get(), parts_.gossip, environment_.executor.Now());
  }
  if (committer_) status.validation = committer_->status();
  if (agreement_) {
    status.agreement = agreement_->last();
    status.agreement_trouble = agreement_->trouble();
  }
  status.block_damage = repair_->trouble();
  if (!status.block_damage.empty() && !upkeep_->trouble().empty()) status.block_damage += "; ";
  status.block_damage += upkeep_->trouble();
  supply_->Describe(is_supplied(), status);
  return status;
}

}  // namespace grapevine::node
