// Decides which peer of an organisation pulls a channel's blocks from the ordering service (docs/protocol/election.md).
#pragma once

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

// A leadership of this node: counts from 1, each gain is a new one. What belongs to an earlier term is ignored.
using Term = std::uint64_t;

// The leader election of one channel. One executor; destroying it stops it without a word, as Fabric's peers do: its
// owner ends the delivery first. Dynamic and static leaders and peers that never lead are all modes of this one class,
// so that the gauge leader_election_leader{channel} is right in each.
class LeaderElection final : private ElectorHost {
 public:
  struct Observers {
    // This node leads from now on: start to deliver. As an event of its own; each is followed by `lost` with the same
    // term, or by destruction.
    std::function<void(Term term)> gained;
    std::function<void(Term term)> lost;
  };

  // `gossip` is borrowed and must outlive it; the channel is joined. `own_height`: blocks in the own ledger, asked when
  // this node considers to stand: one that is far behind the members of its organisation does not.
  LeaderElection(base::Environment environment, channel::GossipService& gossip, std::string channel,
                 ElectionConfig config, std::function<std::uint64_t()> own_height, Observers observers);
  ~LeaderElection() override { gauge_.Set(0); }
  LeaderElection(const LeaderElection&) = delete;
  LeaderElection& operator=(const LeaderElection&) = delete;

  // The delivery of this term could not start or gave up: another peer should lead. Ignored for terms that are over,
  // and for static leaders, which never give up.
  void Yield(Term term);
  // Lets another peer take over, and leads until one has. Returns false unless this node is an elected leader with
  // followers.
  bool OfferLeadership() { return elector_ && elector_->OfferLeadership(); }
  // Like OfferLeadership, but the offer stands until a peer has taken over.
  bool Resign() { return elector_ && elector_->Resign(); }
  // The reason for the last offer has gone.
  void WithdrawOffer() {
    if (elector_) elector_->WithdrawOffer();
  }

  // While a peer is ignored, this node neither follows it nor waits for it. If this node then leads, that
  // peer's PKI-ID does not win the leadership back.
  void SetIgnored(const wire::PkiId& peer, bool is_ignored);
  // Returns when another peer's declaration was last heard.
  base::SteadyTime last_declaration() const { return last_declaration_; }

  bool is_leader() const { return leads_; }
  // PKI-ID of the leader whose declaration was heard last, or the own one; empty: unknown.
  wire::PkiId leader() const;

 private:
  // This class has the modes, messages and terms; the elector has the algorithm, and calls these.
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
  wire::PeerTime timestamp_;  // the last own message's timestamp
  bool leads_ = false;
  Term term_ = 0;
  std::set<wire::PkiId> ignored_;
  base::SteadyTime last_declaration_{};
  std::optional<Elector> elector_;  // dynamic mode only
  base::Handle messages_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::election
