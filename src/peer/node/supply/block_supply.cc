#include "node/supply/block_supply.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/error_cause.h"
#include "base/log_event.h"
#include "node/serving/chain_heights.h"

namespace grapevine::node {

BlockSupply::BlockSupply(ChannelContext context, BlockAppender& appender, ReadBlocks read_blocks)
    : context_(context), appender_(appender) {
  if (context_.config.state.enabled) StartStateTransfer();
  StartSenders(std::move(read_blocks));
  StartElection();
  StartWatches();
}

// State transfer that only a rescue has switched on stays within the organisation.
void BlockSupply::StartStateTransfer() {
  statetransfer::StateTransferConfig config = context_.config.state;
  statetransfer::StateTransferLimits limits = context_.config.state_limits;
  limits.own_organization_only |= !std::exchange(config.enabled, true);
  state_transfer_ = std::make_unique<statetransfer::StateTransfer>(
      base::WithLogger(context_.environment, "gossip.state"),
      statetransfer::StateTransferParts{
          .gossip = context_.parts.gossip, .crypto = context_.parts.crypto, .blocks = appender_},
      context_.setup.name, config, limits);
}

void BlockSupply::StartSenders(ReadBlocks read_blocks) {
  const base::Environment environment = base::WithLogger(context_.environment, "gossip.state");
  const statetransfer::PacedSender::Parts parts{.gossip = context_.parts.gossip,
                                                .ledger = context_.setup.ledger,
                                                .read_blocks = std::move(read_blocks),
                                                .channel = context_.setup.name,
                                                .state_info_interval = context_.config.state_info_interval,
                                                .buffer_blocks = context_.config.state.buffer_blocks};
  push_.emplace(environment, parts, [this] { return deliver_ != nullptr; });
  if (!context_.config.state.rescue) return;
  rescue_.emplace(environment, parts, [this](bool is_on) {
    if (context_.config.state.enabled) return;
    is_on ? StartStateTransfer() : state_transfer_.reset();
  });
}

void BlockSupply::StartElection() {
  election_.emplace(
      context_.environment, context_.parts.gossip, context_.setup.name, context_.config.election,
      [this] { return context_.setup.ledger.height(); },
      election::LeaderElection::Observers{.gained = [this](election::Term term) { StartDelivery(term); },
                                          .lost =
                                              [this](election::Term) {
                                                deliver_.reset();
                                                UpdateFollowerDelivery();
                                              }});
}

// Starts the components that monitor whether blocks keep arriving, and that replace a slow or cut-off leader.
void BlockSupply::StartWatches() {
  if (channel::Channel* joined = context_.FindChannel()) {
    watched_delivery_ = joined->blocks().transfers()->WatchOrderer(
        [this] { return deliver_ ? deliver_->progress() : base::StreamProgress(); });
  }
  hand_over_.emplace(base::WithLogger(context_.environment, "gossip.election"), context_.setup.name,
                     context_.config.supply, *election_);
  lag_.emplace(base::WithLogger(context_.environment, "peer"), context_.setup.name, context_.config.supply,
               context_.parts.gossip);
  if (context_.config.election.use_leader_election) {
    leader_watch_.emplace(LeaderWatch::Parts{.context = context_.MakeOrdererContext("gossip.election"),
                                             .gossip = context_.parts.gossip,
                                             .election = *election_,
                                             .blocks = appender_,
                                             .find_orderers = [this] { return context_.FindBlockSources(); }},
                          context_.config.supply.interval, context_.config.election.leader_alive_threshold);
    cut_off_watch_.emplace(context_, *election_);
  }
  // The election has registered first, so it has handled the message by the time of this call.
  leadership_messages_ = context_.parts.gossip.dispatcher().Register<wire::LeadershipMessage>(
      context_.setup.name, [this](const comm::ReceivedMessagePtr& received) {
        if (received->connection().pki_id == election_->leader()) UpdateAsFollower();
      });
  standby_.emplace(context_.environment.executor, context_.parts.gossip, *election_, context_.setup.name);
  UpdateStandby(0);
}

void BlockSupply::StartDelivery(std::optional<election::Term> term) {
  if (term) {
    context_.environment.log.With(base::kEventField, base::kElectionEvent)
        .Info("Elected as a leader, starting delivery service for channel {} (term {})", context_.setup.name, *term);
  }
  push_->ExpectBacklog();
  deliver_ = std::make_unique<delivery::DeliverClient>(
      context_.environment,
      delivery::DeliverParts{.dialer = context_.parts.orderers, .crypto = context_.parts.crypto, .blocks = appender_},
      delivery::DeliverOptions{.channel = context_.setup.name,
                               .identity = context_.parts.identity,
                               .config = context_.config.deliver,
                               .overrides = context_.config.orderer_overrides,
                               .gives_up = term && context_.config.election.use_leader_election,
                               .limits = {}},
      context_.setup.configuration.orderers, [this, term](const base::Error& error) {
        context_.environment.log.Renamed("deliveryClient")
            .Warn("blocks of channel {} are no longer pulled: {}", context_.setup.name, error.message);
        if (term) election_->Yield(*term);
        deliver_.reset();
      });
}

void BlockSupply::OrderersChanged() {
  if (deliver_) deliver_->SetSources(context_.setup.configuration.orderers);
}

void BlockSupply::SetPeersHeight(std::uint64_t height) {
  if (deliver_) deliver_->SetPeersHeight(height);
}

void BlockSupply::PassOn(std::uint64_t number, const msp::Block& block) {
  if (!delivery::PassesBlocksOn(context_.config.deliver, context_.setup.configuration.orderers)) return;
  if (channel::Channel* joined = context_.FindChannel(); joined && deliver_ && !election_->is_leader()) {
    return joined->blocks().Keep(number, block);  // The leader pushes it.
  }
  if (deliver_) {
    // The count of failures is reset only after the first block of a new stream.
    if (deliver_->state().failures > 0) push_->ExpectBacklog();
    return push_->Push(number, block);
  }
  if (const auto given = context_.parts.gossip.GossipBlock(context_.setup.name, number, block); !given) {
    context_.environment.log.Warn("block {} of channel {} is not passed on: {}", number, context_.setup.name,
                                  given.error().message);
  }
}

// A peer that pulls from an orderer believes only the heights of its own organisation. Any other peer has only gossip
// to go by, and believes all of them.
Supply BlockSupply::FindSupply(std::uint64_t sibling_height, std::uint64_t greatest_height) const {
  Supply supply{.height = context_.setup.ledger.height(), .known = deliver_ ? sibling_height : greatest_height};
  supply.has_source = supply.known > 0;
  if (deliver_) {
    const delivery::DeliverState state = deliver_->state();
    supply.has_source = !state.endpoint.empty();
    supply.failures = state.failures;
  }
  if (!appender_.health()) supply.has_source = false;
  return supply;
}

Supply BlockSupply::Update(std::uint64_t orderers_height) {
  const PeerHeights claimed = FindPeerHeights(context_.parts.gossip, context_.setup.name);
  const Supply supply = FindSupply(claimed.sibling, claimed.greatest);
  SetPeersHeight(claimed.greatest);
  const delivery::DeliverClient* const as_leader = election_->is_leader() ? deliver_.get() : nullptr;
  hand_over_->Look(supply, as_leader);
  if (cut_off_watch_) cut_off_watch_->UpdateAsLeader(as_leader);
  if (leader_watch_) leader_watch_->Look();
  UpdateAsFollower();
  UpdateStandby(claimed.second_greatest);
  lag_->Look(supply.height, std::max({claimed.sibling, claimed.half_of_others, orderers_height}), deliver_.get());
  return supply;
}

void BlockSupply::UpdateStandby(std::uint64_t confirmed_height) {
  constexpr std::uint64_t kMaxStandbyLag = election::ElectionConfig().max_blocks_behind;
  standby_->Update(context_.config.election.use_leader_election && context_.config.election.standby_delivery &&
                   delivery::PassesBlocksOn(context_.config.deliver, context_.setup.configuration.orderers) &&
                   appender_.health() && confirmed_height <= context_.setup.ledger.height() + kMaxStandbyLag);
}

void BlockSupply::UpdateAsFollower() {
  UpdateFollowerDelivery();
  if (cut_off_watch_) cut_off_watch_->UpdateAsFollower(appender_.health().has_value());
}

// Starts or stops the delivery of a follower that bypasses a slow leader.
void BlockSupply::UpdateFollowerDelivery() {
  if (!leader_watch_ || election_->is_leader()) return;
  if (!leader_watch_->has_left_leader()) return deliver_.reset();
  // While this peer may still be elected, it does not pull for itself: as the leader it would also push the blocks.
  if (!deliver_ && leader_watch_->follows_successor()) StartDelivery(std::nullopt);
}

// Explains why no blocks can arrive, if waiting will not help. Orderers or peers that are merely down do not count.
std::string BlockSupply::FindObstacle(bool is_supplied) const {
  if (const auto& refusal = appender_.last_refusal(); refusal && refusal->cause == base::ErrorCause::kRefusedUpdate) {
    return refusal->message +
           "; the orderers have signed this block, so have their operators examine it; the peer serves at its height "
           "until it gets a valid one";
  }
  if (is_supplied && !is_refused()) return {};
  const std::string& organization = context_.parts.gossip.Self().organization;
  const channel::Channel* channel = context_.FindChannel();
  const bool is_member = channel != nullptr && channel->IsOrgInChannel(organization);
  const std::string not_member = fmt::format("{} is not in the channel as its configuration {} has it", organization,
                                             context_.setup.configuration.join.sequence);
  if (deliver_ != nullptr) {
    if (context_.FindBlockSources().empty()) {
      return "the channel's configuration names no orderer; declare its orderers in grapevine.channels, and restart "
             "the peer";
    }
    if (is_member && is_refused()) {
      return "every orderer refuses this peer with FORBIDDEN; check whether the channel is in maintenance, whether "
             "this peer's certificate is revoked or has expired, "
             "and whether the channel's newest configuration lets its organisation read";
    }
    if (is_member || is_supplied) return {};
    return not_member +
           ", and the ordering service gives no later one; if its addresses have changed, declare them in "
           "grapevine.channels; otherwise have the organisation added, or leave the channel";
  }
  if (context_.config.election.use_leader_election) return {};
  constexpr std::string_view kRemedy = "set peer.gossip.useLeaderElection or peer.gossip.orgLeader to true";
  if (!is_member) {
    return fmt::format("{}, and only a peer that pulls from the ordering service hears of a later one; {}", not_member,
                       kRemedy);
  }
  if (!context_.parts.gossip.PeersOfChannel(context_.setup.name).empty()) return {};
  return fmt::format(
      "this peer does not pull from the ordering service, and sees no other peer of the channel; {}, or correct "
      "peer.gossip.bootstrap",
      kRemedy);
}

void BlockSupply::Describe(bool is_supplied, ChannelStatus& status) const {
  status.leader = election_->is_leader();
  status.leader_pki_id = election_->leader();
  if (deliver_) status.deliver = deliver_->state();
  if (state_transfer_) status.state_transfer = state_transfer_->progress();
  status.obstacle = FindObstacle(is_supplied);
  status.supply = lag_->status();
  status.supply.known_height = std::max(status.supply.known_height, status.height);
  if (status.trouble || !status.obstacle.empty()) status.supply.trouble.clear();  // these name the cause
  if (!status.supply.trouble.empty() && !context_.config.state.enabled && !context_.config.state.rescue &&
      FindPeerHeights(context_.parts.gossip, context_.setup.name).sibling > status.height) {
    status.supply.trouble +=
        "; set grapevine.gossip.rescue to true to get the blocks from this organisation's peers, "
        "or beside Fabric 3 peer.gossip.state.enabled";
  }
}

}  // namespace grapevine::node
