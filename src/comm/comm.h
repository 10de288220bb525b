// The communication layer: authenticated, acknowledged and bounded exchange of gossip messages between peers
// (docs/protocol/connections.md).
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

// State of one peer's connection record, for tables and invariants.
struct PeerState {
  wire::PkiId pki_id;
  base::Endpoint endpoint;  // last one asked for; empty if it was only ever met on incoming streams
  bool dialling = false;
  bool outgoing = false;
  std::size_t incoming = 0;
  std::size_t queued = 0;
  std::string failure{};             // why it was last presumed dead
  std::uint64_t received_bytes = 0;  // on its open streams, including incomplete messages
};

using AcceptedMessages = Subscription<ReceivedMessagePtr>;

// One per node; one executor, that of `environment`. No method blocks; every callback is an event of its own.
// References are borrowed and must outlive it. Destroying it stops it: streams are closed, dials and verifications are
// cancelled, subscriptions reach their end, no callback runs afterwards.
class Comm : private PeerLinkHost {
 public:
  // Serves GossipStream and Ping on `server` from now on.
  Comm(base::Environment environment, base::Transport& transport, base::Server& server, msp::IdentityMapper& mapper,
       msp::MessageCrypto& crypto, CommConfig config = {});
  ~Comm() override;
  Comm(const Comm&) = delete;
  Comm& operator=(const Comm&) = delete;

  // Queues the message for each peer; dials where no stream is open. A full queue drops it
  // (gossip_comm_overflow_count); a peer that cannot be reached is presumed dead.
  void Send(const wire::Envelope& message, const std::vector<RemotePeer>& peers);
  void Send(const wire::Envelope& message, const wire::PkiId& pki_id, const base::Endpoint& endpoint);  // to one

  // Sends an unsigned copy of `message` with a random nonce of its own and reports what the peers answered. `done` runs
  // once, when `min_ack` peers have acknowledged or when all have an outcome, or after `timeout`; peers that
  // have none by then are not in the list. `min_ack` 0 waits for all. Peers need a PKI-ID. Destroying the handle
  // forgets the answers; what was queued is sent nevertheless.
  //
  // The timeout is extended while a large message is leaving. Such a message goes to the `min_ack` nearest peers first,
  // so that the other copies do not share a slow line with theirs.
  base::Handle SendWithAck(const wire::Message& message, base::Duration timeout, std::size_t min_ack,
                           const std::vector<RemotePeer>& peers,
                           std::move_only_function<void(std::vector<AckResult>)> done);

  // Dial and Ping; no identity is exchanged.
  base::Handle Probe(const base::Endpoint& endpoint, std::move_only_function<void(base::Result<void>)> done);

  // Authenticates and closes again, leaving each side with the other's identity; `done` gets the remote's. If a PKI-ID
  // is expected any other is an error.
  base::Handle Handshake(const RemotePeer& peer, std::move_only_function<void(base::Result<ConnectionInfo>)> done);

  // Received messages that match, from now on. Acknowledgements are not among them. `name` is for logs. After Stop: at
  // its end.
  AcceptedMessages Accept(std::string name, std::function<bool(const ReceivedMessage&)> predicate,
                          std::size_t capacity = 20);

  // Called once per PKI-ID and event, however often it happened meanwhile; any number of observers. Presumed dead: no
  // connection could be had.
  base::Handle OnPresumedDead(std::function<void(const wire::PkiId&)> observer) {
    return presumed_dead_.Observe(std::move(observer));
  }
  // The peer goes by another PKI-ID now, or its identity was purged.
  base::Handle OnIdentitySwitch(std::function<void(const wire::PkiId&)> observer) {
    return identity_switch_.Observe(std::move(observer));
  }

  // Closes every stream of the peer and gives up the dial in progress; what is queued is dropped.
  void CloseConn(const wire::PkiId& pki_id);
  // Cancels the message that is arriving from the peer by CloseConn, but not while an acknowledgement of the peer is
  // awaited. If that times out behind the message, the streams are replaced, and it is asked for once more.
  void CancelArrival(const wire::PkiId& pki_id);
  // Removes the channel's pushed blocks below `height` from the peer's send queue. Returns how many there were.
  std::size_t DropQueuedBlocks(const wire::PkiId& pki_id, const std::string& channel, std::uint64_t height);

  // Refuses new streams and sends, closes the streams, closes subscriptions; idempotent and allowed in every callback.
  // What is left to do is to destroy it.
  void Stop();

  // Whether a large message of the peer is arriving at base::kLowestRate or faster, or has only just arrived. Its other
  // messages wait behind that one, so their absence says nothing. Ask when a timeout expires, and again every second.
  bool IsArriving(const wire::PkiId& pki_id) const;
  // Returns the messages of all peers that are arriving at base::kLowestRate or faster.
  std::vector<Arrival> Arrivals() const;
  // Returns the round trip that the handshake with the peer measured; zero if no stream is open.
  base::Duration RoundTrip(const wire::PkiId& pki_id) const;

  // Returns the state of all peers in order of PKI-ID.
  std::vector<PeerState> Peers() const;
  // Returns the state of one peer; nothing if it has no connection record.
  std::optional<PeerState> Peer(const wire::PkiId& pki_id) const;

 private:
  struct Upload;
  // Messages for an endpoint whose peer is not known yet.
  struct PendingEndpoint {
    SendQueue queue;
    base::Handle dial;
  };

  base::Handle DialFor(const wire::PkiId& pki_id, const base::Endpoint& endpoint) override;
  void Start(const wire::PkiId& pki_id, PeerStream& stream) override;
  void LeaveToDrain(std::unique_ptr<PeerStream> stream) override;
  void Acknowledged(const wire::PkiId& pki_id, const wire::Message& acknowledgement) override;
  void PresumeDead(const wire::PkiId& pki_id) override;
  void Retire(const wire::PkiId& pki_id) override;
  std::uint64_t NextStreamId() override { return next_id_++; }

  PeerLink* LinkFor(const wire::PkiId& pki_id);  // null: the bound is reached
  PeerLink* FindLink(const wire::PkiId& pki_id);
  template <typename Visit>
  void ForEachStreamOf(const wire::PkiId& pki_id, Visit visit) const;
  void SendAcked(const wire::Envelope& envelope, std::uint64_t nonce, base::Duration timeout, const RemotePeer& peer,
                 Upload& upload);
  std::uint64_t Measure(Upload& upload) const;
  void AcknowledgementIsOverdue(const wire::PkiId& pki_id);
  OutgoingMessage MakeOutgoing(const wire::Envelope& envelope, MessageKind kind);
  void SendTo(const RemotePeer& peer, OutgoingMessage&& message);
  void SendToPeer(const wire::PkiId& pki_id, const base::Endpoint& endpoint, OutgoingMessage&& message);
  void SendToEndpoint(const base::Endpoint& endpoint, OutgoingMessage&& message);
  void DropUnsent(OutgoingMessage message, const char* reason, const base::Error& error);
  base::Handle FailSoon(base::Task fail);
  void Answer(const wire::PkiId& pki_id, std::uint64_t stream_id, const wire::Envelope& envelope,
              base::Handle on_its_way);
  void Dialled(const std::optional<wire::PkiId>& expected, const base::Endpoint& endpoint,
               base::Result<std::unique_ptr<comm::Handshake>> handshake);
  base::Result<void> CheckExpected(const wire::PkiId& expected, const wire::PkiId& found);
  std::vector<OutgoingMessage> TakeHeld(const std::optional<wire::PkiId>& expected, const base::Endpoint& endpoint);
  void DialEnded(const std::optional<wire::PkiId>& expected, const base::Endpoint& endpoint, const base::Error& error);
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
  AckedSends acked_sends_;
  std::map<wire::PkiId, base::Handle> postponed_cancels_;
  PeerDialer dialer_;
  std::map<std::uint64_t, std::unique_ptr<PeerStream>> draining_;
  Probes probes_;
  std::map<base::Endpoint, PendingEndpoint> endpoints_;
  wire::PkiIdMap<std::unique_ptr<PeerLink>> links_;
  Acceptor acceptor_;
  base::Handle purges_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::comm
