// The communication layer of gossip. It keeps authenticated gRPC streams to other peers, and sends and receives
// messages on them through bounded queues (docs/protocol/connections.md). Peers are identified by their PKI-ID, which
// is a hash of their identity.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/transport.h"
#include "comm/acceptor.h"
#include "comm/acked_sends.h"
#include "comm/arrival.h"
#include "comm/config.h"
#include "comm/context.h"
#include "comm/demultiplexer.h"
#include "comm/event_set.h"
#include "comm/peer_dialer.h"
#include "comm/peer_link.h"
#include "comm/probes.h"
#include "comm/received_message.h"
#include "comm/remote_peer.h"
#include "msp/identity_mapper.h"
#include "msp/message_crypto.h"
#include "wire/envelope.h"
#include "wire/message.h"
#include "wire/pki_id.h"
#include "wire/pki_id_map.h"

namespace grapevine::comm {

using AcceptedMessages = Subscription<ReceivedMessagePtr>;

// Each peer has one Comm, which its GossipService owns. Subscribe to incoming messages with Accept, and send with Send
// or SendWithAck; connections are opened on demand. Send reports no error: a peer that cannot be reached is reported
// through OnPresumedDead.
//
// Use it only on the executor of `environment`. No method blocks, and no callback runs inside the call that registered
// it. The constructor's references are borrowed and must outlive it. Destroying it closes the streams, cancels dials
// and verifications, and ends the subscriptions; none of its callbacks runs afterwards.
class Comm : private PeerLinkHost {
 public:
  // Starts serving Fabric's GossipStream and Ping methods on `server`.
  Comm(base::Environment environment, base::Transport& transport, base::Server& server, msp::IdentityMapper& mapper,
       msp::MessageCrypto& crypto, CommConfig config = {});
  ~Comm() override;
  Comm(const Comm&) = delete;
  Comm& operator=(const Comm&) = delete;

  // Queues the message for each peer that has a PKI-ID, and dials those to which no stream is open. If a peer's queue
  // is full, a message is dropped and counted in gossip_comm_overflow_count. A peer that cannot be reached is presumed
  // dead.
  void Send(const wire::Envelope& message, const std::vector<RemotePeer>& peers);
  void Send(const wire::Envelope& message, const wire::PkiId& pki_id, const base::Endpoint& endpoint);

  // Sends an unsigned copy of `message` with a new random nonce, and collects the peers' acknowledgements. Each peer
  // must have a PKI-ID. `done` runs once: when `min_ack` peers have acknowledged, when every peer has a result, or
  // after `timeout`. Peers without a result by then are not in its list. If `min_ack` is 0, it waits for all peers.
  // Destroying the handle discards the results, but queued copies are still sent. A copy whose stream ends or falls
  // silent is sent again on the next one, so a peer may get it up to three times.
  //
  // The timeout is extended while a large message is being sent. Such a message goes to the `min_ack` nearest peers
  // first, so that the other copies do not compete with theirs on a slow link.
  base::Handle SendWithAck(const wire::Message& message, base::Duration timeout, std::size_t min_ack,
                           const std::vector<RemotePeer>& peers,
                           std::move_only_function<void(std::vector<AckResult>)> done);

  // Checks that an endpoint is reachable, by dialling it and calling Ping. No identities are exchanged.
  base::Handle Probe(const base::Endpoint& endpoint, std::move_only_function<void(base::Result<void>)> done);

  // Authenticates with the peer and closes the stream again, so that each side learns the other's identity. `done` gets
  // the remote identity.
  base::Handle Handshake(const base::Endpoint& endpoint,
                         std::move_only_function<void(base::Result<ConnectionInfo>)> done);

  // Subscribes to the messages that arrive from now on and match `predicate`, except acknowledgements. `name`
  // identifies the subscriber in logs. After Stop, the returned subscription has already ended.
  AcceptedMessages Accept(std::string name, std::function<bool(const ReceivedMessage&)> predicate,
                          std::size_t capacity = 20);

  // Calls `observer` when a peer is presumed dead, which means that no connection to it could be made. Several reports
  // about one peer that occur before the observer runs are merged into one. There may be any number of observers.
  base::Handle OnPresumedDead(std::function<void(const wire::PkiId&)> observer) {
    return presumed_dead_.Observe(std::move(observer));
  }
  // Calls `observer` with a PKI-ID that is no longer in use: the peer now has another one, or its identity was purged.
  base::Handle OnIdentitySwitch(std::function<void(const wire::PkiId&)> observer) {
    return identity_switch_.Observe(std::move(observer));
  }

  // While the handle lives, a peer whose last stream is reset is dialled once without a message, so that a dead one is
  // soon presumed dead. `endpoint_of` returns where, or an empty endpoint for a peer that does not matter. It must not
  // call this object. There is one such function at a time.
  base::Handle RedialAfterResets(std::function<base::Endpoint(const wire::PkiId&)> endpoint_of);
  // While the handle lives, a stream that may lead nowhere is checked (docs/protocol/connections.md#silent-streams).
  // `question_for` returns a message that the peer must answer, if there is one. The rules of `endpoint_of` apply.
  base::Handle CheckSilentStreams(std::function<std::optional<wire::Envelope>(const wire::PkiId&)> question_for);
  // Begins such a check of the peer's streams that have been quiet for that long.
  void CheckStreams(const wire::PkiId& pki_id, base::Duration quiet);

  // Closes all streams of the peer, cancels a dial in progress, and drops the peer's queued messages.
  void CloseConn(const wire::PkiId& pki_id);
  // Aborts the message that is arriving from the peer, by calling CloseConn. This is postponed while an acknowledgement
  // from the peer is awaited. If that acknowledgement times out behind the message, the streams are replaced and the
  // unacknowledged message is sent once more.
  void CancelArrival(const wire::PkiId& pki_id);
  // Removes the channel's pushed blocks below `height` from the peer's send queue. Returns how many there were.
  std::size_t DropQueuedBlocks(const wire::PkiId& pki_id, const std::string& channel, std::uint64_t height);

  // Refuses new streams and sends, and closes all streams and subscriptions. It may be called repeatedly, and from any
  // callback. A stopped Comm cannot be restarted.
  void Stop();

  // Returns whether a large message from the peer is arriving at base::kLowestRate or faster, or has only just arrived.
  // The peer's other messages wait behind that one, so their absence does not mean that the peer is silent. Call this
  // when a timeout expires, and then once a second.
  bool IsArriving(const wire::PkiId& pki_id) const;
  // Returns the messages of all peers that are arriving at base::kLowestRate or faster. All callers share one search of
  // the links, so a peer that begins to send may be missing for kSurveyPausePerLink times the number of links.
  std::vector<Arrival> Arrivals() const;
  static constexpr base::Duration kSurveyPausePerLink = std::chrono::microseconds(10);
  // Returns the arriving messages of one peer, without that delay.
  std::vector<Arrival> ArrivalsFrom(const wire::PkiId& pki_id) const;
  // Returns the round-trip time that was measured in the handshake with the peer, or zero if no stream is open.
  base::Duration RoundTrip(const wire::PkiId& pki_id) const;
  // Returns whether the peer has lately sent a message above CommConfig::max_receive_bytes. Its answers may be sized
  // for a higher limit, so callers ask it for single items.
  bool HasExceededLimit(const wire::PkiId& pki_id) const;

  // Returns the state of all peers in order of PKI-ID.
  std::vector<PeerState> Peers() const;
  // Returns the state of one peer, or nullopt if no connection state is kept for it.
  std::optional<PeerState> Peer(const wire::PkiId& pki_id) const;

 private:
  struct Upload;

  base::Handle DialFor(const wire::PkiId& pki_id, const base::Endpoint& endpoint) override;
  void Start(const wire::PkiId& pki_id, PeerStream& stream) override;
  void LeaveToDrain(std::unique_ptr<PeerStream> stream) override;
  void Acknowledged(const wire::PkiId& pki_id, const wire::Message& acknowledgement) override;
  void PresumeDead(const wire::PkiId& pki_id) override;
  void Retire(const wire::PkiId& pki_id) override;
  std::uint64_t NextStreamId() override { return next_id_++; }
  base::Endpoint EndpointAfterReset(const wire::PkiId& pki_id) override;
  std::optional<OutgoingMessage> QuestionFor(const wire::PkiId& pki_id) override;
  void RepeatUnacknowledged(const wire::PkiId& pki_id) override;

  PeerLink* LinkFor(const wire::PkiId& pki_id);  // Finds or creates the link; returns null at CommConfig::max_peers.
  PeerLink* FindLink(const wire::PkiId& pki_id);
  template <typename Visit>
  void ForEachStreamOf(const wire::PkiId& pki_id, Visit visit) const;
  void SendAcked(const wire::Envelope& envelope, std::uint64_t nonce, base::Duration timeout, const RemotePeer& peer,
                 Upload& upload);
  std::uint64_t Measure(Upload& upload) const;
  void AcknowledgementIsOverdue(const wire::PkiId& pki_id);
  OutgoingMessage MakeOutgoing(const wire::Envelope& envelope, MessageKind kind);
  void SendToPeer(const wire::PkiId& pki_id, const base::Endpoint& endpoint, OutgoingMessage&& message);
  void Answer(const wire::PkiId& pki_id, std::uint64_t stream_id, const wire::Envelope& envelope,
              base::Handle on_its_way);
  void Dialled(const wire::PkiId& expected, const base::Endpoint& endpoint,
               base::Result<std::unique_ptr<comm::Handshake>> handshake);
  void Incoming(std::unique_ptr<OwnedStream> stream, const std::shared_ptr<const ConnectionInfo>& info);
  void IdentitySwitched(const wire::PkiId& pki_id);

  base::Environment environment_;
  const CommConfig config_;
  CommMetrics metrics_;
  const Context context_;
  bool stopped_ = false;
  std::uint64_t next_id_ = 1;
  Demultiplexer<ReceivedMessagePtr> demultiplexer_;
  EventSet presumed_dead_;
  EventSet identity_switch_;
  std::function<base::Endpoint(const wire::PkiId&)> endpoint_after_reset_;
  std::function<std::optional<wire::Envelope>(const wire::PkiId&)> question_for_;
  AckedSends acked_sends_;
  std::map<wire::PkiId, base::Handle> postponed_cancels_;
  PeerDialer dialer_;
  std::map<std::uint64_t, std::unique_ptr<PeerStream>> draining_;
  Probes probes_;
  wire::PkiIdMap<std::unique_ptr<PeerLink>> links_;
  mutable std::vector<wire::PkiId> senders_;  // Their messages were arriving when all links were last searched.
  mutable base::SteadyTime next_survey_{};
  Acceptor acceptor_;
  base::Handle purges_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::comm
