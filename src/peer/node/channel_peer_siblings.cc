// How a channel stands in for its leader, and rescues stalled peers of its organisation (docs/protocol/mixed.md).
#include <utility>

#include "delivery/orderer_endpoints.h"
#include "election/standby.h"
#include "node/channel_peer.h"
#include "node/leading/leader_watch.h"
#include "statetransfer/leader_push.h"
#include "statetransfer/rescue.h"

namespace grapevine::node {

// State transfer that only a rescue has switched on stays within the organisation.
void ChannelPeer::StartStateTransfer() {
  statetransfer::StateTransferConfig config = config_.state;
  statetransfer::StateTransferLimits limits = config_.state_limits;
  limits.own_organization_only |= !std::exchange(config.enabled, true);
  state_transfer_ = std::make_unique<statetransfer::StateTransfer>(
      base::WithLogger(environment_, "gossip.state"),
      statetransfer::StateTransferParts{.gossip = parts_.gossip, .crypto = parts_.crypto, .blocks = committer_},
      setup_.name, config, limits);
}

void ChannelPeer::ServeSiblings() {
  // The election has registered first, so it has handled the message by the time of this call.
  leadership_messages_ = parts_.gossip.dispatcher().Register<wire::LeadershipMessage>(
      setup_.name, [this](const comm::ReceivedMessagePtr& received) {
        if (received->connection().pki_id == election_->leader()) UpdateFollowerDelivery();
      });
  standby_ = std::make_unique<election::Standby>(environment_.executor, parts_.gossip, *election_, setup_.name);
  UpdateStandby(0);
}

std::string ChannelPeer::rescue_trouble() const { return rescue_ ? rescue_->trouble() : std::string(); }

void ChannelPeer::StartSenders() {
  const base::Environment environment = base::WithLogger(environment_, "gossip.state");
  const auto read = [this](std::uint64_t first, std::uint64_t last, std::size_t max_bytes, auto done) {
    return ReadBlocks(first, last, max_bytes, std::move(done));
  };
  const statetransfer::PacedSender::Parts parts{.gossip = parts_.gossip,
                                                .ledger = setup_.ledger,
                                                .read_blocks = read,
                                                .channel = setup_.name,
                                                .state_info_interval = config_.state_info_interval,
                                                .buffer_blocks = config_.state.buffer_blocks};
  push_ = std::make_unique<statetransfer::LeaderPush>(environment, parts, [this] { return deliver_ != nullptr; });
  if (!config_.state.rescue) return;
  rescue_ = std::make_unique<statetransfer::Rescue>(environment, parts, [this](bool is_on) {
    if (config_.state.enabled) return;
    is_on ? StartStateTransfer() : state_transfer_.reset();
  });
}

void ChannelPeer::UpdateStandby(std::uint64_t confirmed_height) {
  constexpr std::uint64_t kMaxStandbyLag = election::ElectionConfig().max_blocks_behind;
  standby_->Update(config_.election.use_leader_election && config_.election.standby_delivery &&
                   delivery::PassesBlocksOn(config_.deliver, setup_.configuration.orderers) && committer_.health() &&
                   confirmed_height <= setup_.ledger.height() + kMaxStandbyLag);
}

// Starts or stops the delivery of a follower that bypasses a slow leader.
void ChannelPeer::UpdateFollowerDelivery() {
  if (!leader_watch_ || election_->is_leader()) return;
  if (!leader_watch_->has_left_leader()) return deliver_.reset();
  // While this peer may still be elected, it does not pull for itself: as the leader it would also push the blocks.
  if (!deliver_ && leader_watch_->follows_successor()) StartDelivery(std::nullopt);
}

}  // namespace grapevine::node
