// The election algorithm (docs/protocol/election.md#grapevines-rules), without messages and modes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/environment.h"
#include "election/config.h"
#include "wire/pki_id.h"

namespace grapevine::election {

// Another member of the own organisation in the channel: alive, not left.
struct Candidate {
  wire::PkiId pki_id;
  std::uint64_t height = 0;  // blocks in its ledger, as it last said
  bool is_fabric = false;
};

// What an elector knows of its channel, and does there. Implemented by LeaderElection, and by tests.
class ElectorHost {
 public:
  virtual ~ElectorHost() = default;

  // The view: in order of PKI-ID, without this node.
  virtual std::vector<Candidate> View() const = 0;
  // Whether the peer is in it. Asked far more often: for each proposal.
  virtual bool IsInView(const wire::PkiId& peer) const {
    const auto view = View();
    return std::ranges::find(view, peer, &Candidate::pki_id) != view.end();
  }
  // Whether another peer of the own organisation is alive, in the channel or not, so that a view may follow.
  virtual bool OrganizationIsAlive() const = 0;
  virtual std::uint64_t OwnHeight() const = 0;
  // Whether connections to the peer can be made. `done` as an event of its own.
  virtual base::Handle Reach(const wire::PkiId& peer, std::move_only_function<void(bool reachable)> done) = 0;
  // Whether a large message of the peer is arriving, behind which its declarations wait.
  virtual bool IsArriving(const wire::PkiId& /*peer*/) const { return false; }

  virtual void SendProposal() = 0;
  virtual void SendDeclaration() = 0;
  // This node leads from now on, or no longer. Must not call back into the elector.
  virtual void Gained() = 0;
  virtual void Lost() = 0;
};

// Dynamic election of one node in one channel. One executor; events and timers only. Destroying it ends it without a
// word.
class Elector {
 public:
  // `host` is borrowed.
  Elector(base::Environment environment, ElectorHost& host, wire::PkiId self, ElectionConfig config);
  Elector(const Elector&) = delete;
  Elector& operator=(const Elector&) = delete;

  // Messages of members of the view.
  void HandleProposal(const wire::PkiId& from);
  void HandleDeclaration(const wire::PkiId& from);
  // Handles the declaration of a leader that reaches no orderer.
  void HandleCutOffDeclaration(const wire::PkiId& from);
  // The leader gives up, and does not stand again for the yield period unless another peer has led meanwhile.
  void Yield();
  // The leader stops declaring itself, so that another peer is elected, and leads until then. It declares itself again
  // if no peer takes over. For some minutes it lets others stand first (docs/protocol/election.md#handing-over).
  // Returns false and does nothing if this node does not lead, is alone, or is offering already.
  bool OfferLeadership();
  // Like OfferLeadership, but the leader never declares itself again: a slow one may hear its successor very late.
  bool Resign();
  // A follower declares itself without an election, unless it is far behind or has recently given up the leadership.
  void TakeOver();
  // The reason for the last offer has gone.
  void WithdrawOffer();
  // Sets whether this leader reaches no orderer, and declares a change at once. While it is cut off, it steps down for
  // every leader that is not, whatever the PKI-IDs. The call is ignored unless this node leads.
  void SetCutOff(bool is_cut_off);
  bool is_cut_off() const { return is_cut_off_; }
  // Returns whether a declaration says that this leader is cut off. An offer to all followers replaces that.
  bool declares_cut_off() const { return is_cut_off_ && !is_offering_; }
  // Returns whether the leader that this node follows has declared that it is cut off.
  bool is_leader_cut_off() const { return state_ == State::kFollowing && leader_ != wire::PkiId() && follows_cut_off_; }
  // Notes that this leader is being replaced. Its PKI-ID will not win the leadership back from this node.
  void SetPredecessor(const wire::PkiId& leader) { predecessor_ = leader; }
  // Sets whether this node makes no proposals, and leads only if no other peer does.
  void SetStandsAside(bool stands_aside) { stands_aside_ = stands_aside; }
  // Returns whether the leader that this node follows has offered the leadership.
  bool is_leader_offering() const { return proposals_.contains(leader_); }

  bool is_leader() const { return state_ == State::kLeading; }
  // The peer whose declaration was heard last and is not overdue, or this node. Empty if the leader is unknown.
  const wire::PkiId& leader() const { return leader_; }

 private:
  enum class State { kStabilizing, kFollowing, kElecting, kLeading };

  void Sample();
  void HearDeclaration(const wire::PkiId& from, bool is_cut_off);
  void Follow(const wire::PkiId& leader);
  void DeclarationIsLate();
  void DeclarationIsOverdue();
  bool IsDeclarationHeldUp() const;
  void WatchOfferingLeader();
  void LeaderIsGone();
  void Stand();
  void StandAside(base::Duration left);
  void Propose();
  void DecideEarly();
  void Decide();
  void Lead();
  void LeadNow();
  void Declare();
  void DeclareSoon();
  void StepDown();

  // Notes the declaration of a peer that should step down. Returns whether it has been leading beside this node for
  // long.
  bool RivalPersists(const wire::PkiId& rival, bool is_behind);
  // Returns for how much longer this node lets others stand first after it has offered or conceded the leadership.
  base::Duration Reluctance() const;
  // More blocks than permitted are missing here of what `height` blocks are.
  bool IsFarBehind(std::uint64_t height) const;
  // ... of what at least half of the view has.
  bool IsFarBehindView() const;
  // Returns when a peer in the view last made a proposal that still may become a declaration; `better`: smaller PKI-IDs
  // only.
  std::optional<base::SteadyTime> LatestProposal(bool better) const;
  // The view without the leader that is gone.
  std::vector<Candidate> Rivals() const;
  // Long enough in the others' views to have heard a leader.
  bool HasListened() const;

  base::Environment environment_;
  ElectorHost& host_;
  wire::PkiId self_;
  ElectionConfig config_;

  State state_ = State::kStabilizing;
  wire::PkiId leader_;
  wire::PkiId gone_;                   // the leader whose absence made this node stand, until it is heard again
  std::optional<wire::PkiId> better_;  // the smallest rival before this node when it last looked
  base::SteadyTime started_;
  std::size_t sampled_ = 0;                     // members at the last sample
  std::optional<base::SteadyTime> first_view_;  // when the view was first seen not empty
  base::SteadyTime silent_since_;               // the last declaration, or what comes instead of it
  base::SteadyTime declared_;                   // own last declaration
  base::SteadyTime election_began_;             // with a proposal
  base::SteadyTime proposed_;                   // own last proposal
  bool is_new_ = false;  // in the view since less than a leader needs to be heard: asks once more before it leads
  std::map<wire::PkiId, base::SteadyTime> proposals_;  // when other peers last proposed
  bool stands_in_ = false;                             // leads although it is far behind, because nobody else did
  bool is_offering_ = false;                           // leads without declarations
  bool stands_aside_ = false;
  bool is_cut_off_ = false;
  bool follows_cut_off_ = false;  // The last declaration came from a leader that is cut off.
  std::optional<base::SteadyTime> offered_;
  struct Rivalry {
    base::SteadyTime first;
    base::SteadyTime last;
  };
  std::map<wire::PkiId, Rivalry> rivalries_;  // the declarations of others while this node leads
  wire::PkiId predecessor_;                   // the last leader, if it has offered the leadership or is too slow

  base::Handle timer_;   // what the state waits for
  base::Handle answer_;  // electing: nobody has objected at once
  base::Handle late_;    // following: looks whether the leader is still there
  base::Handle offer_;   // following: looks whether a leader that has offered the leadership has left
  base::Handle reach_;
  base::Handle yield_timer_;
};

}  // namespace grapevine::election
