// Leader election: decides which peer of an organisation pulls a channel's blocks from the ordering service
// (docs/protocol/election.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "election/config.h"
#include "election/elector.h"

namespace grapevine::election {

// Numbers the periods in which this peer is the leader, starting at 1. The number is local to this peer, and lets calls
// that belong to an earlier period be ignored.
using Term = std::uint64_t;

// Takes part in the election of one channel from construction until destruction. The owner starts block delivery in
// Observers::gained, stops it in Observers::lost, and calls Yield if delivery fails. Elected leaders, static leaders
// and peers that never lead are all modes of this class, so that gossip_leader_election_leader is right for each.
//
// Use it on one executor. No method returns an error. As in Fabric, destroying it does not notify other peers. It does
// not call `lost` either, so the owner must stop delivery first.
class LeaderElection final : private ElectorHost {
 public:
  struct Observers {
    // `gained` reports that this peer has become the leader. Each call is followed by `lost` with the same term, unless
    // the election is destroyed first. Both run in events of their own.
    std::function<void(Term term)> gained;
    std::function<void(Term term)> lost;
  };

  // `gossip` must have joined the channel, and must outlive the election. `own_height` returns this peer's ledger
  // height: a peer that is far behind the others of its organisation does not propose itself as leader.
  LeaderElection(base::Environment environment, channel::GossipService& gossip, std::string channel,
                 ElectionConfig config, std::function<std::uint64_t()> own_height, Observers observers);
  ~LeaderElection() override { gauge_.Set(0); }
  LeaderElection(const LeaderElection&) = delete;
  LeaderElection& operator=(const LeaderElection&) = delete;

  // Gives up the leadership, because delivery could not start or has given up in this term. It is ignored for a past
  // term, and for a static leader.
  void Yield(Term term);
  // Invites another peer to take over, and keeps leading until one has. Returns false unless this peer is an elected
  // leader and other peers follow it.
  bool OfferLeadership() { return elector_ && elector_->OfferLeadership(); }
  // Like OfferLeadership, but the offer stands until a peer has taken over.
  bool Resign() { return elector_ && elector_->Resign(); }
  // Replaces a leader that has ended or offers the leadership, without an election. See Elector::TakeOver.
  void TakeOver() {
    if (elector_) elector_->TakeOver();
  }
  bool is_leader_offering() const { return elector_ && elector_->is_leader_offering(); }
  // Withdraws the last offer, because its reason no longer holds.
  void WithdrawOffer() {
    if (elector_) elector_->WithdrawOffer();
  }
  // Sets whether this elected leader reaches no orderer. It leads on, and its declarations invite Grapevine's followers
  // to call TakeOver. The setting ends with the leadership.
  void SetCutOff(bool is_cut_off) {
    if (elector_) elector_->SetCutOff(is_cut_off);
  }
  bool is_cut_off() const { return elector_ && elector_->is_cut_off(); }
  // Returns whether this peer follows a leader that has declared that it reaches no orderer.
  bool is_leader_cut_off() const { return elector_ && elector_->is_leader_cut_off(); }
  // Returns whether the view has a Grapevine peer.
  bool HasGrapevineSibling() const;
  // Counts the Grapevine followers in the view whose PKI-ID is smaller than this peer's.
  std::size_t CountSiblingsBefore() const;
  // Sets whether this peer makes no proposals, and leads only if no other peer does.
  void SetStandsAside(bool stands_aside) {
    if (elector_) elector_->SetStandsAside(stands_aside);
  }
  // Sets whether this peer leads, for a program that chooses leaders itself. It is ignored if leaders are elected.
  void SetStaticLeader(bool leads);
  // Returns whether this peer follows a leader that is in its view and has not offered the leadership.
  bool has_steady_leader() const { return elector_ && IsInView(leader()) && !elector_->is_leader_offering(); }

  // Sets whether a peer is ignored. This peer neither follows an ignored peer nor waits for it. If this peer becomes
  // the leader meanwhile, the other one does not win the leadership back merely by having the lower PKI-ID.
  void SetIgnored(const wire::PkiId& peer, bool is_ignored);
  // Returns when another peer last declared itself the leader.
  base::SteadyTime last_declaration() const { return last_declaration_; }

  bool is_leader() const { return leads_; }
  // Returns the PKI-ID of this peer if it leads, or else of the leader whose declaration arrived last. It is empty if
  // no leader is known.
  wire::PkiId leader() const;

 private:
  // These implement ElectorHost. The Elector contains the algorithm; this class adds the modes, messages and terms.
  std::vector<Candidate> View() const override;
  bool IsInView(const wire::PkiId& peer) const override;
  bool OrganizationIsAlive() const override;
  std::uint64_t OwnHeight() const override { return own_height_(); }
  base::Handle Reach(const wire::PkiId& peer, std::move_only_function<void(bool)> done) override;
  bool IsArriving(const wire::PkiId& peer) const override {
    return !ignored_.contains(peer) && gossip_.comm().IsArriving(peer);
  }
  void SendProposal() override { Send(false); }
  void SendDeclaration() override { Send(true); }
  void Gained() override;
  void Lost() override;

  void Handle(const comm::ReceivedMessagePtr& received);
  void Send(bool is_declaration);

  base::Environment environment_;
  channel::GossipService& gossip_;
  std::string channel_;
  std::function<std::uint64_t()> own_height_;
  Observers observers_;
  base::Gauge& gauge_;
  wire::PeerTime timestamp_;  // the timestamp of the last message that this peer sent
  bool leads_ = false;
  Term term_ = 0;
  std::set<wire::PkiId> ignored_;
  base::SteadyTime last_declaration_{};
  std::optional<Elector> elector_;  // empty unless leaders are elected
  base::Handle messages_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::election
