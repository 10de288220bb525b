// Gossip membership: which peers exist, at which endpoints, and whether they are alive (docs/protocol/membership.md).
// This is what Fabric's gossip calls discovery; it is not the discovery service that applications query.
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
#include "membership/alive_admission.h"
#include "membership/config.h"
#include "membership/own_alive.h"
#include "membership/requester.h"
#include "membership/responder.h"
#include "membership/roster.h"
#include "msp/identity_mapper.h"
#include "msp/message_crypto.h"
#include "spreading/emitter.h"
#include "spreading/envelope_verifier.h"
#include "spreading/intake.h"
#include "spreading/peer_view.h"
#include "spreading/rounds.h"

namespace grapevine::membership {

class AddressTable;
class MemberWatch;

// An anchor peer of a channel's configuration.
struct AnchorPeer {
  base::Endpoint endpoint;   // host:port
  std::string organization;  // MSP id of the organisation that declares it
};

// What is known about one peer of the network.
struct Member {
  spreading::Peer peer;
  std::string internal_endpoint;  // empty if unknown
  base::Bytes metadata;
  bool alive = false;
  wire::PeerTime timestamp;
  wire::Envelope envelope;  // the peer's newest alive message, as it was received
};

// The sizes of the membership table, for status reports and tests.
struct DiscoverySizes {
  std::size_t alive = 0;
  std::size_t dead = 0;
  std::size_t tombstones = 0;
};

// The components that Discovery uses. They are borrowed and must outlive it.
struct DiscoveryParts {
  comm::Comm& comm;
  spreading::Rounds& rounds;
  msp::IdentityMapper& mapper;
  msp::MessageCrypto& crypto;
  spreading::Emitter& emitter;
  spreading::EnvelopeVerifier& verifier;
};

// Keeps one peer's view of the whole network, across all channels. Each known PKI-ID is alive, dead, or forgotten. Of a
// forgotten peer only the last timestamp is kept (a tombstone), so that a replayed alive message cannot revive it.
//
// GossipService owns it. Call Start, pass received membership messages to Handle, and call SetAnchorPeers with each
// channel configuration. Invalid messages are dropped and counted, and no method returns an error. Use it on one
// executor. Destroying it stops it without notifying other peers.
class Discovery final : public spreading::PeerView {
 public:
  Discovery(base::Environment environment, DiscoveryParts parts, MembershipConfig config);
  ~Discovery() override;
  Discovery(const Discovery&) = delete;
  Discovery& operator=(const Discovery&) = delete;

  // Contacts the bootstrap peers, and starts the periodic work: sending alive messages, expiring silent peers,
  // exchanging membership lists, and reconnecting. All of this waits until the local MSP has accepted this peer's
  // identity.
  void Start();

  // Handles an alive message, membership request or membership response whose tag the caller has checked. A copy of the
  // ticket is kept while signatures are being verified.
  void Handle(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket);

  // Sets the anchor peers of a channel's current configuration, and stops trying to reach the previous ones. Pass an
  // empty list when the peer leaves the channel.
  void SetAnchorPeers(const std::string& channel, std::vector<AnchorPeer> anchors);

  // These return the last error in reaching an anchor peer that was set, or a dead member. It is empty if there is
  // none.
  std::string FindContactFailure(const AnchorPeer& anchor) const;
  std::string FindReconnectFailure(const wire::PkiId& pki_id) const;

  // These implement spreading::PeerView.
  const std::vector<spreading::Peer>& Alive() const override;
  std::uint64_t Version() const override;
  base::SteadyTime UnchangedSince() const override;
  const spreading::Peer* Find(const wire::PkiId& pki_id) const override;
  const spreading::Peer& Self() const override { return self_; }

  // These return members in order of PKI-ID.
  std::vector<Member> Members() const { return List(/*alive=*/true); }  // Fabric's GetMembership
  std::vector<Member> DeadMembers() const { return List(/*alive=*/false); }
  std::optional<Member> Lookup(const wire::PkiId& pki_id) const;  // Finds alive and dead members, and this peer itself.

  // Other peers see the new metadata with the next alive message.
  void UpdateMetadata(base::Bytes metadata) { own_.SetMetadata(std::move(metadata)); }
  void UpdateExternalEndpoint(std::string endpoint);

  // Returns the incarnation: the number that orders this run's messages after those of every earlier run. It grows if
  // one of this peer's own messages with a later incarnation is received.
  std::uint64_t incarnation() const { return own_.incarnation(); }
  DiscoverySizes sizes() const;

  // Calls `observer` in a later event after a member became alive, dead or forgotten, or changed its endpoint. Changes
  // that happen together cause one call.
  base::Handle OnChange(std::function<void()> observer) { return roster_.OnChange(std::move(observer)); }

 private:
  std::vector<Member> List(bool alive) const;
  void InsertOwnIdentity();
  void Begin();
  void HandleAlive(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket);
  void OnPushedAlive(const AliveOffer& offer, Admission admission);
  void OnUnknownAuthor(const wire::PkiId& sender, const wire::Envelope& envelope, const wire::AliveMessage& alive);
  void OnListedAlive(const wire::PkiId& subject, Admission admission);
  void Forward(const wire::Envelope& envelope, const wire::PeerTime& timestamp, const wire::PkiId& originator,
               const wire::PkiId& sender, std::optional<base::Duration> patience);
  const base::Bytes& TreeKey(const wire::PeerTime& timestamp);
  void SendHeartbeat();
  void Synchronize(base::Random& random, bool quiet);
  void WantAnchors(const std::string& channel);
  bool IsOwnEndpoint(const base::Endpoint& endpoint) const;
  bool IsKept(const MemberRecord& record);
  void IdentitySwitched(const wire::PkiId& pki_id);

  const base::Environment environment_;
  const DiscoveryParts parts_;
  const MembershipConfig config_;
  spreading::Peer self_;
  bool started_ = false;
  bool accepted_ = false;  // The local MSP has accepted this peer's identity.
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
  const std::unique_ptr<AddressTable> addresses_;
  std::unique_ptr<MemberWatch> watch_;  // null unless MembershipConfig::is_scheduled is set
  std::uint64_t tree_period_ = 0;
  base::Bytes tree_key_;  // caches the key of tree_period_, which nearly all messages need
  base::Handle own_identity_;
  base::Handle heartbeat_;
  base::Handle synchronization_;
  base::Handle presumed_dead_;
  base::Handle redials_;
  base::Handle stream_checks_;
  base::Handle identity_switches_;
  base::Handle purges_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::membership
