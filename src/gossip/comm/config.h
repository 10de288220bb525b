// Bounds and delays of the communication layer. R2 to R7: docs/protocol/connections.md#crossing-dials.
#pragma once

#include <cstddef>

#include "base/executor.h"
#include "base/settings.h"

namespace grapevine::comm {

using namespace std::chrono_literals;  // NOLINT: 2s in the defaults below

struct CommConfig {
  base::Duration dial_timeout = base::GossipKeys().dial_timeout;            // TCP, TLS and HTTP/2
  base::Duration conn_timeout = base::GossipKeys().conn_timeout;            // Ping, and each wait of the handshake
  std::size_t receive_buffer = base::GossipKeys().receive_buffer_messages;  // not yet dispatched, per stream
  std::size_t send_buffer = base::GossipKeys().send_buffer_messages;        // queued, per peer
  base::Duration handshake_timeout = 10s;  // fixed in Fabric: the whole stream of Comm::Handshake
  // peer.gossip.aliveExpirationTimeout: how long a member is dialled after its stream has fallen silent
  base::Duration alive_expiration_timeout = base::GossipKeys().alive_expiration;

  // The initiator sends its handshake message within this time after the responder's, or gives up (R2).
  base::Duration commit_limit = 1s;
  std::size_t max_incoming_per_peer = 3;    // beyond it the stream that has been silent longest is closed
  base::Duration settle_after = 1s;         // an incoming stream is settled when open for this long
  base::Duration trim_after = 10s;          // R5; raised to dial_timeout + 2 conn_timeout + 3 s if that is more
  base::Duration trim_linger = 5s;          // R5: reading from the half-closed loser
  base::Duration close_linger = 1s;         // R6: waiting for the final status of a stream closed on purpose
  base::Duration short_stream = 2s;         // R7: an outgoing stream that ends sooner is dialled again quickly
  std::size_t quick_redials = 3;            // R7
  base::Duration quick_redial_min = 50ms;   // R7
  base::Duration quick_redial_max = 250ms;  // R7

  // Handed to the transport and not yet sent: few, so that liveness messages overtake queued bulk, but a burst
  // of alive messages.
  std::size_t stream_window_messages = 64;
  std::size_t stream_window_bytes = 256 * 1024;
  // Bytes queued per peer; a message that finds the queue empty is taken whatever its size.
  std::size_t send_buffer_bytes = std::size_t{128} << 20;
  // Incoming streams that have not authenticated; the oldest is evicted, so that slow floods cannot keep others out.
  std::size_t max_unauthenticated_streams = 256;
  // The most unauthenticated streams on one connection. An honest peer opens one; a hostile peer can open them at no
  // cost.
  std::size_t max_unauthenticated_per_connection = 4;
  // Largest handshake message, and all that a stream can make a node buffer of a message before it is authenticated; a
  // certificate chain has a few KiB.
  std::size_t max_handshake_bytes = 64 * 1024;
  // Others wait, those with messages before probes, and their time does not run: a node that meets a hundred peers at
  // once must not let its handshakes time each other out. Addresses that do not answer do not count (dial_patience).
  std::size_t max_concurrent_dials = 4;
  std::size_t max_peers = 10000;  // connection records; more are refused
  // A subscriber that has been full for so long loses the messages that it has no room for, until it takes one again,
  // so that the liveness messages behind them arrive before anybody expires. Zero: wait for ever.
  base::Duration publish_patience = 10s;
  // A dial that has no connection after this time goes on outside max_concurrent_dials, and so does every dial of an
  // endpoint whose last one got no connection. Its handshake waits for a place again.
  base::Duration dial_patience = 200ms;
  std::size_t max_unanswered_dials = 256;  // such dials at a time; further ones keep their places

  // These are peer.maxSendMsgSize and peer.maxRecvMsgSize. A larger message is dropped, and its stream goes on
  // (docs/protocol/connections.md#message-limits).
  std::size_t max_send_bytes = base::kDefaultMessageBytes;
  std::size_t max_receive_bytes = base::kDefaultMessageBytes;
  // Comm::HasExceededLimit holds for this long after such a message has arrived.
  base::Duration excess_memory = 1min;
};

}  // namespace grapevine::comm
