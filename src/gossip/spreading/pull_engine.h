// Fabric's pull protocol, by which a peer fetches the identities or blocks that push did not bring it
// (docs/protocol/dissemination.md#pull).
//
// In each round the initiator sends a hello to a few peers. Each responder answers with a digest, which lists the ids
// of its items. The initiator sends a request for the ids that it lacks, and gets the items in an update.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/settings.h"
#include "comm/comm.h"
#include "spreading/intake.h"
#include "spreading/peer_view.h"
#include "spreading/rounds.h"
#include "wire/message.h"
#include "wire/tag.h"

namespace grapevine::spreading {

struct PullConfig {
  base::Duration pull_interval = base::GossipKeys().pull_interval;
  // This is peer.gossip.pullPeerNum, the number of peers that a round asks. Only one is asked if the membership is
  // stable (a quiet round, see Rounds) and PullItems::MayLack returns false.
  std::size_t peers = base::GossipKeys().pull_peers;
  base::Duration digest_wait = base::GossipKeys().digest_wait;
  base::Duration request_wait = base::GossipKeys().request_wait;
  base::Duration response_wait = base::GossipKeys().response_wait;
  // A responder remembers each hello for `request_wait`, whether or not its request has arrived, and refuses a peer's
  // hellos beyond this number. This limits the digests and updates that one peer can ask for.
  std::size_t max_sessions_per_peer = 8;
  std::size_t max_sessions = 4096;       // all peers together
  std::size_t max_digest_items = 20000;  // Further ids in a digest or request are ignored.
  bool waits_full_time = false;          // The last digest does not end `digest_wait`, as in Fabric.
};

// The collection that a PullEngine synchronises: identities, or a channel's blocks. The engine calls these methods on
// its executor, and they must not destroy the engine.
class PullItems {
 public:
  virtual ~PullItems() = default;
  // Returns up to `count` randomly chosen peers for a round to ask (see SelectPeers).
  virtual std::vector<const Peer*> Partners(base::Random& random, std::size_t count) const = 0;
  // Returns whether to request an id from a digest: the item is missing here and passes the ingress filter.
  virtual bool Wants(const base::Bytes& id) const = 0;
  // Takes the items of an update, which have not been validated. Keep a copy of `ticket` while they are being
  // processed.
  virtual void Receive(const comm::ReceivedMessagePtr& update, const std::vector<wire::Envelope>& items,
                       const Ticket& ticket) = 0;
  // Returns whether there is a sign that items were missed, such as a new item since the last round. It is called once
  // per round.
  virtual bool MayLack() = 0;
  // Returns the ids that `requester` is allowed to know of (the egress filter).
  virtual std::vector<base::Bytes> Digest(const comm::ConnectionInfo& requester) const = 0;
  // Returns those of the requested items that `requester` is allowed to have, in the envelopes in which they arrived.
  virtual std::vector<wire::Envelope> Find(const comm::ConnectionInfo& requester,
                                           const std::vector<base::Bytes>& ids) const = 0;
  // Reports that a request was sent to the peer, by a round or by Fetch.
  virtual void Requested(const wire::PkiId& /*peer*/) {}
};

// Plays both roles, initiator and responder, for one collection. The owner calls Start, and passes each received pull
// message to Handle. Use it on one executor. Destroying it cancels everything that is pending.
//
// One exchange with one peer is a session, which has a nonce, a phase and a deadline. A nonce is valid only on that
// peer's connections. Unexpected messages are dropped and counted in gossip_pull_refused, but an update that arrives
// after its deadline is still accepted.
class PullEngine {
 public:
  // `type` and `channel` are written into the messages; `channel` is empty for identities. `comm`, `rounds` and `items`
  // must outlive the engine.
  PullEngine(base::Environment environment, comm::Comm& comm, Rounds& rounds, PullItems& items, wire::PullType type,
             std::string channel, PullConfig config);
  ~PullEngine();
  PullEngine(const PullEngine&) = delete;
  PullEngine& operator=(const PullEngine&) = delete;

  // Starts the periodic rounds.
  void Start();
  // Stops the rounds and stops answering other peers.
  void Stop();

  // Handles a pull message of this engine's type and channel. The caller has checked that the sender may take part.
  void Handle(const comm::ReceivedMessagePtr& message, const Ticket& ticket);

  // Requests `ids` from one peer immediately, by sending hello and request together without waiting for a digest.
  // `done` gets true when an update arrives, or false after twice `response_wait`; a later update is still accepted.
  // Destroying the handle only cancels `done`.
  base::Handle Fetch(const comm::RemotePeer& peer, std::vector<base::Bytes> ids,
                     std::move_only_function<void(bool)> done);

  std::size_t sessions() const;  // Returns the number of sessions in both roles.

 private:
  class SessionTable;
  struct Round;
  using FetchDone = std::move_only_function<void(bool)>;

  // These implement the initiator.
  void BeginRound(base::Random& random, bool quiet);
  void EndDigestWait();
  void HandleDigest(const comm::ReceivedMessage& message, const wire::PullDigest& digest);
  void HandleUpdate(const comm::ReceivedMessagePtr& message, const wire::PullUpdate& update, const Ticket& ticket);
  void FinishFetch(std::uint64_t fetch, bool answered);
  void SendHello(const comm::RemotePeer& peer, std::uint64_t nonce);
  void SendRequest(const comm::RemotePeer& peer, std::uint64_t nonce, std::vector<base::Bytes> ids);
  // These implement the responder.
  void HandleHello(const comm::ReceivedMessage& message, const wire::PullHello& hello);
  void HandleRequest(const comm::ReceivedMessage& message, const wire::PullRequest& request);

  wire::Envelope Encode(wire::Content content) const {
    return wire::UnsignedEnvelope(wire::NewMessage(std::move(content), channel_));
  }
  // Returns how many of `ids` to process, and counts a refusal if that is not all of them.
  std::size_t Limit(const comm::ReceivedMessage& message, const std::vector<base::Bytes>& ids);
  void Refuse(const comm::ReceivedMessage& message, const char* reason);
  void ArmExpiry();
  void Expire();

  base::Environment environment_;
  comm::Comm& comm_;
  Rounds& rounds_;
  PullItems& items_;
  wire::PullType type_;
  std::string channel_;
  PullConfig config_;
  bool stopped_ = false;
  std::unique_ptr<SessionTable> sessions_;
  std::unique_ptr<Round> round_;
  std::map<std::uint64_t, FetchDone> fetches_;
  std::uint64_t last_fetch_ = 0;
  std::optional<base::Handle> joined_;  // set while the engine takes part in rounds_
  base::Handle expiry_timer_;
  std::optional<base::SteadyTime> expiry_at_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::spreading
