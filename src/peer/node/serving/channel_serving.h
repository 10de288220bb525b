// Finds a channel's serving state, and tells other peers the channel's height, chaincodes and withdrawal.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/channel_context.h"
#include "node/serving/chain_heights.h"
#include "node/serving/serving_rule.h"

namespace grapevine::node {

// Channel owns it, constructs it once the channel's gossip is joined, and calls Update periodically. No method
// returns an error. Use it on one executor.
class ChannelServing {
 public:
  explicit ChannelServing(ChannelContext context);
  ChannelServing(const ChannelServing&) = delete;
  ChannelServing& operator=(const ChannelServing&) = delete;

  // Sets the components that are opened after the channel has first been advertised. They are borrowed, and may be
  // null.
  void SetComponents(committer::Committer* committer, privatedata::PrivateData* private_data);

  // Finds the serving state anew. `peer_fault` is empty unless the whole peer has a fault, and `is_refused` says
  // whether every orderer refuses this peer.
  void Update(const std::string& peer_fault, const PeerHeights& peers, bool is_refused);
  // Skips the waits of a start.
  void Resume() { rule_.SetHasServed(); }

  // Tells other peers whether discovery may list this one in the channel, if that has changed.
  void UpdateWithdrawal();
  void AdvertiseHeight();
  void AdvertiseChaincodes(std::vector<wire::Chaincode> chaincodes);

  // Returns the result of the last Update.
  const ServingStatus& status() const { return status_; }
  ChannelProgress FindProgress(const PeerHeights& peers) const;
  // Returns the height that the orderers have last told, or 0.
  std::uint64_t orderers_height() const { return heights_.orderers(); }

 private:
  base::Handle AskOrderers(std::function<void(base::Result<std::uint64_t>)> done) const;
  void CheckAdmission();
  bool ShowsChainsEnd() const;
  ServingFacts FindFacts(const std::string& peer_fault, const PeerHeights& peers) const;

  ChannelContext context_;
  committer::Committer* committer_ = nullptr;
  privatedata::PrivateData* private_data_ = nullptr;
  ChainHeights heights_;
  ServingRule rule_;
  std::optional<bool> is_new_ledger_;  // whether the ledger has never served; empty until its note is read
  base::Handle ledger_note_;
  std::optional<std::uint64_t> admission_sequence_;  // the configuration that admits this peer, or is being checked
  std::string exclusion_;                            // why the configuration does not admit this peer
  base::Handle admission_check_;
  ServingStatus status_;
  base::Handle gauge_;                       // sets the gauge of the present state back to 0
  std::vector<wire::Chaincode> chaincodes_;  // those that are advertised
  bool is_withdrawn_ = false;
};

}  // namespace grapevine::node
