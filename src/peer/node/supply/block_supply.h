// Gets a channel's new blocks from orderers and other peers, and passes them on within the organisation.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "election/standby.h"
#include "node/channel_context.h"
#include "node/leading/cut_off_watch.h"
#include "node/leading/hand_over.h"
#include "node/leading/leader_watch.h"
#include "node/serving/lag_watch.h"
#include "statetransfer/leader_push.h"
#include "statetransfer/rescue.h"

namespace grapevine::node {

// Channel owns it. The constructor starts the election and state transfer, and the owner then calls Update at each
// SupplyConfig::interval. Errors appear in the status. Use it on one executor.
class BlockSupply {
 public:
  using ReadBlocks = decltype(statetransfer::PacedSender::Parts::read_blocks);

  // `appender` gets the blocks, and must outlive the supply. `read_blocks` reads those that are sent to other peers.
  BlockSupply(ChannelContext context, BlockAppender& appender, ReadBlocks read_blocks);
  BlockSupply(const BlockSupply&) = delete;
  BlockSupply& operator=(const BlockSupply&) = delete;

  // Replaces a leader that is slow or cut off, chooses the standby, and measures the lag. Returns the state of the
  // sources. `orderers_height` is the height that the orderers have last told, or 0.
  Supply Update(std::uint64_t orderers_height);
  // Call this when the orderers of the setup have changed.
  void OrderersChanged();
  // See DeliverClient::SetPeersHeight.
  void SetPeersHeight(std::uint64_t height);
  // Sends a verified block from an orderer to other peers, if blocks are pushed.
  void PassOn(std::uint64_t number, const msp::Block& block);

  election::LeaderElection& election() { return *election_; }
  // Returns the orderer that this peer is connected to, or nothing.
  base::Endpoint source() const { return deliver_ ? deliver_->state().endpoint : base::Endpoint(); }
  // Returns whether every orderer refuses this peer.
  bool is_refused() const { return deliver_ && deliver_->is_refused(); }
  std::string rescue_trouble() const { return rescue_ ? rescue_->trouble() : std::string(); }
  // Fills in the fields about the supply. The status must have its height and trouble already.
  void Describe(bool is_supplied, ChannelStatus& status) const;

 private:
  void StartStateTransfer();
  void StartSenders(ReadBlocks read_blocks);
  void StartElection();
  void StartWatches();
  // Starts pulling blocks from an orderer. `term` is empty if this peer is not the leader and pulls only for itself.
  void StartDelivery(std::optional<election::Term> term);
  void UpdateFollowerDelivery();
  void UpdateAsFollower();
  void UpdateStandby(std::uint64_t confirmed_height);
  Supply FindSupply(std::uint64_t sibling_height, std::uint64_t greatest_height) const;
  std::string FindObstacle(bool is_supplied) const;

  ChannelContext context_;
  BlockAppender& appender_;
  std::unique_ptr<statetransfer::StateTransfer> state_transfer_;  // null if state transfer is disabled
  std::unique_ptr<delivery::DeliverClient> deliver_;              // set while this peer pulls blocks from an orderer
  base::Handle watched_delivery_;  // keeps gossip from fetching what an orderer is sending
  std::optional<election::LeaderElection> election_;
  std::optional<election::Standby> standby_;
  base::Handle leadership_messages_;
  std::optional<statetransfer::Rescue> rescue_;  // empty without grapevine.gossip.rescue
  std::optional<HandOver> hand_over_;
  std::optional<LagWatch> lag_;
  std::optional<LeaderWatch> leader_watch_;   // empty without election
  std::optional<CutOffWatch> cut_off_watch_;  // empty without election
  std::optional<statetransfer::LeaderPush> push_;
};

}  // namespace grapevine::node
