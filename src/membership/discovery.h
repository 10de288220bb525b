// The members of the network: which peers exist, where they are, and whether they are alive
// (docs/protocol/membership.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "comm/comm.h"
#include "gossip/emitter.h"
#include "gossip/envelope_verifier.h"
#include "gossip/intake.h"
#include "gossip/peer_view.h"
#include "gossip/rounds.h"
#include "membership/alive_admission.h"
#include "membership/config.h"
#include "membership/connector.h"
#include "membership/own_alive.h"
#include "membership/reconnector.h"
#include "membership/requester.h"
#include "membership/responder.h"
#include "membership/roster.h"
#include "msp/identity_mapper.h"
#include "msp/message_crypto.h"

namespace grapevine::membership {

class Hints;
class MemberWatch;

// An anchor peer of a channel's configuration.
struct AnchorPeer {
  base::Endpoint endpoint;   // host:port
  std::string organization;  // MSP id of the organisation that declares it
};

// A member as the local API shows it.
struct Member {
  gossip::Peer peer;
  std::string internal_endpoint;  // empty if unknown
  base::Bytes metadata;
  bool alive = false;
  wire::PeerTime timestamp;
  wire::Envelope envelope;  // newest alive message as it came
};

// Counts for invariants and tables.
struct DiscoverySizes {
  std::size_t alive = 0;
  std::size_t dead = 0;
  std::size_t tombstones = 0;
};

// What discovery uses; borrowed, and must outlive it.
struct DiscoveryParts {
  comm::Comm& comm;
  gossip::Rounds& rounds;
  msp::IdentityMapper& mapper;
  msp::MessageCrypto& crypto;
  gossip::Emitter& emitter;
  gossip::EnvelopeVerifier& verifier;
};

// One network-wide view per node: one record per PKI-ID, which is alive, dead, or only a tombstone that keeps replays
// out. One executor. Destroying it stops it; nothing is sent then.
class Discovery final : public gossip::PeerView {
 public:
  Discovery(base::Environment environment, DiscoveryParts parts, MembershipConfig config);
  ~Discovery() override;
  Discovery(const Discovery&) = delete;
  Discovery& operator=(const Discovery&) = delete;

  // Starts heartbeat, expiry, synchronisation and reconnection, and contacts the bootstrap peers.
  void Start();

  // Alive message, membership request or membership response, with a legal tag. The ticket is kept while
  // signatures are being checked.
  void Handle(const comm::ReceivedMessagePtr& message, const gossip::Ticket& ticket);

  // Anchor peers of a channel's configuration in force; replaces those of its earlier one, whose connection attempts
  // end. Empty: the channel was left.
  void SetAnchorPeers(const std::string& channel, std::vector<AnchorPeer> anchors);

  // gossip::PeerView.
  const std::vector<gossip::Peer>& Alive() const override;
  std::uint64_t Version() const override;
  base::SteadyTime UnchangedSince() const override;
  const gossip::Peer* Find(const wire::PkiId& pki_id) const override;
  const gossip::Peer& Self() const override { return self_; }

  // These return members in order of PKI-ID.
  std::vector<Member> Members() const { return List(/*alive=*/true); }  // GetMembership
  std::vector<Member> DeadMembers() const { return List(/*alive=*/false); }
  std::optional<Member> Lookup(const wire::PkiId& pki_id) const;  // alive, dead or self

  // Visible with the next alive message.
  void UpdateMetadata(base::Bytes metadata) { own_.SetMetadata(std::move(metadata)); }
  void UpdateExternalEndpoint(std::string endpoint);

  // The incarnation of this start, which is greater than every earlier one. May grow when an own message of a later
  // incarnation turns up.
  std::uint64_t incarnation() const { return own_.incarnation(); }
  DiscoverySizes sizes() const;

  // Called as an event of its own when a member became alive, dead or forgotten, or changed its endpoint; once per
  // event however much changed.
  base::Handle OnChange(std::function<void()> observer) { return roster_.OnChange(std::move(observer)); }

 private:
  std::vector<Member> List(bool alive) const;
  void InsertOwnIdentity();
  void Begin();
  void HandleAlive(const comm::ReceivedMessagePtr& message, const gossip::Ticket& ticket);
  void Pushed(const AliveOffer& offer, Admission admission);
  void HeardOfUnknown(const wire::PkiId& sender, const wire::Envelope& envelope, const wire::AliveMessage& alive);
  void Learned(const wire::PkiId& subject, Admission admission);
  void PassOn(const wire::Envelope& envelope, const wire::PeerTime& timestamp, const wire::PkiId& originator,
              const wire::PkiId& sender, std::optional<base::Duration> patience);
  const base::Bytes& TreeKey(const wire::PeerTime& timestamp);
  void Beat();
  void Synchronize(base::Random& random, bool quiet);
  void WantAnchors(const std::string& channel);
  bool IsOwnEndpoint(const base::Endpoint& endpoint) const;
  bool IsWanted(const MemberRecord& record) const;
  base::Handle Introduce(const comm::ConnectionInfo& remote, const base::Endpoint& endpoint,
                         std::move_only_function<void(bool)> done);
  void IdentitySwitched(const wire::PkiId& pki_id);

  const base::Environment environment_;
  const DiscoveryParts parts_;
  const MembershipConfig config_;
  gossip::Peer self_;
  bool started_ = false;
  bool accepted_ = false;  // the own identity, by the own MSP
  base::Counter& switches_ignored_;
  base::Counter& heartbeats_;
  base::Counter& heartbeats_failed_;
  base::Counter& unready_;
  Refusals refusals_;
  std::map<std::string, std::vector<AnchorPeer>> anchors_;  // by channel
  OwnAlive own_;
  Roster roster_;
  AliveAdmission admission_;
  Requester requester_;
  Responder responder_;
  Reconnector reconnector_;
  std::unique_ptr<Connector> connector_;  // once the own identity is accepted
  std::unique_ptr<MemberWatch> watch_;    // null unless is_scheduled
  std::unique_ptr<Hints> hints_;          // null unless is_scheduled
  std::uint64_t tree_period_ = 0;
  base::Bytes tree_key_;  // that period's key; nearly always the one that is needed
  base::Handle own_identity_;
  base::Handle heartbeat_;
  base::Handle synchronization_;
  base::Handle changes_;
  base::Handle presumed_dead_;
  base::Handle identity_switches_;
  base::Handle purges_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::membership
