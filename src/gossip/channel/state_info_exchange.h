// The peers of a channel, and the height of each one's ledger (docs/protocol/dissemination.md#state-info).
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "channel/channel_member.h"
#include "channel/config.h"
#include "channel/own_state_info.h"
#include "channel/refusal.h"
#include "channel/state_info_cache.h"
#include "comm/comm.h"
#include "msp/identity_mapper.h"
#include "msp/message_crypto.h"
#include "spreading/emitter.h"
#include "spreading/envelope_verifier.h"
#include "spreading/intake.h"
#include "spreading/peer_view.h"
#include "spreading/rounds.h"

namespace grapevine::channel {

class StateInfoSchedule;
struct WindowMemory;

// What a channel and its parts use; borrowed, and must outlive them.
struct ChannelParts {
  comm::Comm& comm;
  spreading::Rounds& rounds;
  msp::IdentityMapper& mapper;
  msp::MessageCrypto& crypto;
  spreading::Emitter& emitter;
  spreading::EnvelopeVerifier& verifier;
  const spreading::PeerView& peers;
  WindowMemory* windows = nullptr;  // null: the window has no limit in bytes
};

// One structure: a record per PKI-ID, replaced as a whole. A duplicate is recognised before its signature is
// checked; the signature is checked once under the identity and the channel's readers policy (VerifyByChannel
// covers both). One executor.
class StateInfoExchange {
 public:
  // Called within the event of the verdict, never within a call of its user; must not destroy the exchange, apart from
  // `added`.
  struct Observers {
    // The state info of a peer that has not left is new or raises its height.
    std::function<void(const wire::PkiId& peer, std::uint64_t height)> height;
    // Peers came, left the channel or were forgotten.
    std::function<void()> members;
    // A pushed state info was newly added: for local subscribers.
    std::function<void(const comm::ReceivedMessagePtr&)> added;
  };

  StateInfoExchange(base::Environment environment, ChannelParts parts, std::string channel, ChannelConfig config);
  ~StateInfoExchange();
  StateInfoExchange(const StateInfoExchange&) = delete;
  StateInfoExchange& operator=(const StateInfoExchange&) = delete;

  void Start();
  void SetObservers(Observers observers) { observers_ = std::move(observers); }

  // Organisations of the configuration in force; while the own one is not among them nothing is published or asked
  // for. Everything cached is verified anew at every call: what an organisation that is no longer in the channel
  // has signed goes at once, the others when their verdict is in.
  void SetOrganizations(std::set<std::string> organizations);

  // Messages whose MAC or channel name is right and whose connection is of an organisation of the
  // channel.
  void HandleStateInfo(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket);
  void HandleSnapshot(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket);
  void HandlePullRequest(const comm::ReceivedMessagePtr& message);

  // Own state. Height: blocks in the ledger. Published by the next tick if anything changed; chaincodes at once.
  void SetLedgerHeight(std::uint64_t height) { own_.SetLedgerHeight(height); }
  void SetChaincodes(std::vector<wire::Chaincode> chaincodes) { own_.SetChaincodes(std::move(chaincodes)); }
  void SetLeft() { own_.SetLeft(); }
  // Sets whether the state info claims a role (docs/protocol/mixed.md#marks).
  void SetRole(std::uint8_t role, bool has_role) { own_.SetRole(role, has_role); }

  // Forgets the state infos of peers that membership no longer knows, alive or dead. To be called after the
  // membership has changed.
  void ForgetUnknownPeers();
  // Asks a far peer for state infos at once, if this node knows no member of the channel yet.
  void MembershipChanged();

  // This very envelope is cached: a duplicate, recognised without its MAC.
  bool Holds(const wire::Envelope& state_info) const { return cache_.Holds(state_info); }
  // A state info of the peer is cached, and it does not say that the peer has left.
  bool IsEligible(const wire::PkiId& peer) const { return HeightOf(peer).has_value(); }
  // How many blocks such a peer has, as it last said; nothing if there is none.
  std::optional<std::uint64_t> HeightOf(const wire::PkiId& peer) const;
  // Returns the record of a peer, even one that has left; null if there is none. Valid until the end of the event.
  const ChannelMember* Find(const wire::PkiId& peer) const;
  // GetPeers: alive, eligible, not left; in order of PKI-ID. Empty once this node has left.
  std::vector<ChannelMember> Members() const;
  // Last signed own one; nothing before the first signature.
  std::optional<wire::Envelope> own_state_info() const { return own_.envelope(); }
  // Returns this peer's chaincodes, also while it is withdrawn and does not announce them.
  const std::vector<wire::Chaincode>& own_chaincodes() const { return own_.chaincodes(); }
  // State infos cached, with the own one once it is published.
  std::size_t size() const { return cache_.size(); }

 private:
  // A snapshot whose elements are being looked at, some at a time.
  struct Snapshot {
    comm::ReceivedMessagePtr message;
    spreading::Ticket ticket;
    std::size_t next = 0;       // element
    std::size_t verifying = 0;  // elements whose signatures are being checked
    std::size_t bad_signatures = 0;
    bool posted = false;  // an event that goes on is under way
  };
  // A state info whose signature is being checked.
  struct Candidate {
    wire::Envelope envelope;
    wire::StateInfo info;
    comm::ReceivedMessagePtr pushed;     // null: from a snapshot
    std::shared_ptr<Snapshot> snapshot;  // null: pushed
    spreading::Ticket ticket;
    std::uint64_t configuration = 0;  // under which it is being checked
  };
  using CandidatePtr = std::shared_ptr<Candidate>;
  // The order of an answer's elements. Peers with the same state infos have the same answer in order of PKI-ID.
  enum class Order { kByPkiId, kBestKnownFirst };
  // An encoded answer to pull requests.
  struct Answer {
    wire::Envelope envelope;
    std::uint64_t version = 0;  // the cache's version
    base::SteadyTime made{};
    bool valid = false;
    std::uint64_t digest = 0;  // stands for the envelope in requests to foreign peers; 0: not computed yet
  };

  const std::string& own_organization() const { return parts_.peers.Self().organization; }
  bool InChannel() const { return organizations_.contains(own_organization()); }
  bool HasAudience() const { return InChannel() && !parts_.peers.Alive().empty(); }
  void Refuse(const char* type, const char* reason) { CountRefusal(environment_.metrics, type, reason); }

  const char* Objection(const wire::StateInfo& info, const wire::Envelope& envelope) const;
  bool Acceptable(const char* type, const wire::StateInfo& info, const wire::Envelope& envelope);
  void HearOwn(const char* type, const wire::StateInfo& info, const wire::Envelope& envelope,
               const spreading::Ticket& ticket);
  void OwnVerified(const wire::PeerTime& timestamp, const char* type, const base::Result<void>& verdict);
  void Verify(const CandidatePtr& candidate);
  void Verified(const CandidatePtr& candidate, const base::Result<void>& verdict);
  void Add(const wire::StateInfo& info, const wire::Envelope& envelope);
  void Forward(const CandidatePtr& candidate);
  void Publish(const wire::StateInfo& info, const wire::Envelope& envelope);
  void GoOn(const std::shared_ptr<Snapshot>& snapshot);
  bool LookAt(const std::shared_ptr<Snapshot>& snapshot, const wire::Envelope& element);

  bool MayTellForeigners(const wire::PkiId& originator) const;
  // Returns the records that peers of this or of another organisation may learn of, in order of PKI-ID.
  std::vector<const ChannelMember*> RecordsFor(bool own_organization) const;
  // Returns a lower number the more certain it is that a requester has the identity of the record's author.
  int RankOf(const ChannelMember& record) const;
  Answer& AnswerFor(bool own_organization, Order order);
  std::uint64_t ForeignDigest();
  void Request(base::Random& random, bool quiet);
  bool GetsSummary(const spreading::Peer& peer) const;
  void Ask(const spreading::Peer& peer);
  // Tells the members whose turn it is, and adds those whose turn it is to be asked to `partners`.
  void FollowSchedule(std::vector<const spreading::Peer*>& partners);

  void VerifyAgain();
  void Remove(const wire::PkiId& peer, const char* reason);

  base::Environment environment_;
  ChannelParts parts_;
  std::string channel_;
  ChannelConfig config_;
  wire::PkiId self_;
  wire::Envelope request_;

  base::Counter& duplicates_;
  base::LogLimit log_limit_;
  Observers observers_;
  mutable StateInfoCache cache_;     // Find refreshes what membership says of a peer
  std::uint64_t cache_version_ = 0;  // when others were last asked
  bool answered_ = false;            // since then
  bool got_elements_ = false;        // since then
  bool asked_early_ = false;         // since then
  std::uint64_t unchanged_rounds_ = 0;
  OwnStateInfo own_;
  std::unique_ptr<StateInfoSchedule> schedule_;
  std::set<std::string> organizations_;
  std::uint64_t configuration_ = 0;           // counts SetOrganizations
  std::set<wire::PkiId> snapshots_;           // peers one of whose snapshots is being looked at
  std::map<wire::PkiId, std::size_t> asked_;  // pull requests of each peer since the last request tick
  // The first index is 1 for peers of the own organisation and 0 for others. The second is the Order.
  std::array<std::array<Answer, 2>, 2> answers_;
  std::deque<wire::PkiId> to_verify_again_;
  std::size_t verifying_again_ = 0;
  bool verifying_own_ = false;  // one state info at a time that claims to be this node's
  base::Handle requests_;       // in the node's rounds
  std::vector<base::Handle> later_requests_;
  base::Handle purges_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::channel
