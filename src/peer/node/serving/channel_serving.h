// Finds a channel's serving state, and tells other peers the channel's height, chaincodes and withdrawal.
#pragma once

#include <cstdint>
#include <functional>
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
  // `learnt` runs in a later event when the result of UpdateFirstCatchUp may have changed without a new block.
  ChannelServing(ChannelContext context, std::function<void()> learnt);
  ChannelServing(const ChannelServing&) = delete;
  ChannelServing& operator=(const ChannelServing&) = delete;

  // Sets the components that are opened after the channel has first been advertised. They are borrowed, and may be
  // null.
  void SetComponents(committer::Committer* committer, privatedata::PrivateData* private_data);

  // Finds the serving state anew. `peer_fault` is empty unless the whole peer has a fault, and `is_refused` says
  // whether every orderer refuses this peer.
  void Update(const std::string& peer_fault, const PeerHeights& peers, bool is_refused);
  // Returns what a ledger that has never served still lacks, or nothing if the channel answers reads. Call it whenever
  // more blocks are shown.
  std::optional<committer::FirstCatchUp> UpdateFirstCatchUp();
  // Skips the waits of a start, unless the channel has got a new ledger meanwhile.
  void Resume();
  // Implements privatedata::AskChainEnd, by the orderers or else by the heights of other peers.
  base::Handle AskChainEnd(std::function<void(std::optional<std::uint64_t> height)> done) const;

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
  void UpdateHeights(const PeerHeights& peers);
  bool IsNewLedger() const;
  bool ShowsChainsEnd() const;
  ServingFacts FindFacts(const std::string& peer_fault, const PeerHeights& peers) const;

  ChannelContext context_;
  std::function<void()> learnt_;
  const base::SteadyTime started_ = context_.environment.executor.Now();
  const std::uint64_t height_at_start_ = context_.setup.ledger.height();
  bool has_just_joined_ = false;
  bool has_reached_first_end_ = false;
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
