// Limits and times of the transport in both roles; the defaults are Fabric's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/result.h"
#include "base/settings.h"
#include "base/transport.h"
#include "rpc/proxy.h"
#include "rpc/tls.h"

namespace grapevine::base {
enum class Listener : std::uint8_t;
}  // namespace grapevine::base

namespace grapevine::rpc {

using namespace std::chrono_literals;  // NOLINT

class IoThreads;

// The bytes by which the receive windows of several streams may still grow. Its connections share one executor.
struct WindowBudget {
  std::size_t free_bytes = 64UL << 20;
  // If set, it is told how many bytes a window has taken; a negative number, when they come back.
  std::function<void(std::ptrdiff_t)> on_taken = nullptr;
};

// Bounds of one HTTP/2 connection, both roles.
struct SessionLimits {
  std::size_t max_receive_message_bytes = base::kDefaultMessageBytes;
  std::size_t max_send_message_bytes = base::kDefaultMessageBytes;
  // Opened by the remote. Applications share one connection for all their calls, most of which wait: this is more than
  // all services of a peer together give to one client.
  std::uint32_t max_concurrent_streams = base::kDefaultConcurrentStreams;
  // Client: after so many calls a connection ends in good order, for a new one. HTTP/2 has no numbers for more.
  std::uint32_t max_calls = 1U << 30;
  // A call with more metadata is refused. At most 64 KiB are announced, because nghttp2 ends the connection at a single
  // field that is longer; proxies send their tokens and certificates regardless.
  std::size_t max_header_list_bytes = 128UL << 10;
  std::size_t max_kept_header_bytes = 64UL << 20;  // all requests whose streams are open
  // What the remote may send on a stream before the consumer reads: the initial window until a second message has been
  // read, and the maximum once a message larger than the window is being received for a consumer that waits for it.
  std::uint32_t initial_window_bytes = 64U << 10;
  std::uint32_t stream_window_bytes = 256U << 10;
  std::uint32_t max_stream_window_bytes = 2U << 20;
  std::uint32_t connection_window_bytes = 4U << 20;
  // Received and not yet read, of all streams of the connection: beyond it the whole connection is slowed down.
  std::size_t max_buffered_bytes = 8UL << 20;
  // Frames that carry nothing (SETTINGS, PING, PRIORITY, empty DATA): burst, and how many per second go on.
  std::uint32_t idle_frame_burst = 1000;
  std::uint32_t idle_frames_per_second = 100;
  std::size_t max_queued_frames = 10000;  // server: nothing is read while more wait for the remote to read them
  // How long a finished stream that its owner has let go may wait for a remote that does not read.
  base::Duration finish_linger = 30s;
  // Server: the time from the first bytes of a message to its last; enough for 100 MB at half a megabit a second.
  base::Duration message_timeout = 30min;
  // The largest window after base::Stream::AllowLargeWindow; enough for 100 Mbit/s with a round trip of 1.2 s.
  std::uint32_t max_grown_window_bytes = 32U << 20;
  std::shared_ptr<WindowBudget> window_budget = nullptr;  // null: each stream has its own
  // Server: a client may cancel so many young calls at once, and so many per second. Reading pauses to keep it to that.
  std::uint32_t reset_burst = 10'000;
  std::uint32_t resets_per_second = 10'000;
};

struct Keepalive {
  base::Duration interval;  // a ping after this time without anything received
  base::Duration timeout;   // the connection is over when nothing is received for this time after the ping
};

struct ClientOptions {
  std::optional<TlsClientConfig> tls;  // none: plaintext
  // Whether endpoints "unix:/path" may be dialled. Never where endpoints come from remote peers.
  bool allow_unix = false;
  SessionLimits limits;
  Keepalive keepalive{.interval = base::KeepaliveConfig().client_interval,
                      .timeout = base::KeepaliveConfig().client_timeout};
  // The pause between attempts of one dial doubles from the first value to the last.
  base::Duration first_retry = 50ms;
  base::Duration last_retry = 1s;
  // The time that an address gets to answer while the name has further addresses. The last one gets the rest of the
  // dial.
  base::Duration address_patience = 1s;
  ProxyRules proxies;                                     // unix sockets have none
  std::shared_ptr<const IoThreads> io_threads = nullptr;  // null: TLS and HTTP/2 run on the loop
};

// The memory for requests that are larger than a stream's window. When it is in use, their clients wait, and are served
// in a fair order. A stream on which AllowLargeWindow was called does not count.
struct RequestBudgetOptions {
  std::size_t bytes = 0;                             // 0: clients never wait. A larger message is refused.
  std::string advice = {};                           // tells the client of such a message what would help
  std::vector<std::string> continuing_methods = {};  // these go first, because they finish work that has begun
  // If this exceeds `bytes`, a message up to this size is not refused: it waits until it has the budget to itself.
  std::size_t max_message_bytes = 0;
};

struct ServerOptions {
  // Numeric host or empty host for every interface, port 0 for any; or "unix:/path" for the own user
  // and root (unix_socket.h).
  base::Endpoint listen_address = "127.0.0.1:0";
  std::optional<TlsServerConfig> tls;  // none: plaintext
  SessionLimits limits;
  Keepalive keepalive{.interval = base::KeepaliveConfig().server_interval,
                      .timeout = base::KeepaliveConfig().server_timeout};
  base::Duration handshake_timeout = base::kDefaultConnectionTimeout;              // TLS and the first SETTINGS
  base::Duration min_ping_interval = base::KeepaliveConfig().server_min_interval;  // more often is an offence
  std::uint32_t tolerated_pings = 2;  // offences before the connection is ended
  // Connections whose handshake is not over, but at most a quarter of the process's descriptors. Further clients wait
  // in the system's queue until one is ready, or until the oldest has had `handshake_patience` and is dropped.
  std::size_t max_unauthenticated = 4096;
  std::size_t max_connections = 10000;
  // Methods with one answer that are served as streams ("/gateway.Gateway/Submit"): metrics tell both kinds apart.
  std::vector<std::string> unary_methods = {};
  // Optional. A client did not get through TLS: its address, and which side refused what. Not for clients that only
  // left or said nothing.
  std::function<void(const std::string& client, const base::Error& reason)> refused = {};
  base::Duration handshake_patience = 2s;
  // The first message of each call until the call is over, and later messages until they are complete, of all clients
  // together. One host gets half; beyond that a call ends with kResourceExhausted. Grows with a larger message limit.
  std::size_t max_request_bytes = 2UL << 30;
  // Optional. A limit on connections turns a client away or slows it down; the text names the limit.
  std::function<void(const std::string& text)> overloaded = {};
  RequestBudgetOptions request_budget = {};
  // A connection is retired at this age, give or take a tenth. Its open calls and streams go on. 0: never.
  base::Duration max_connection_age = {};
  std::shared_ptr<const IoThreads> io_threads = nullptr;  // null: TLS and HTTP/2 run on the loop
  // Grapevine's own servers name their rows of base/access_table.h. Serving a method that the table does not allow at
  // this server is an error of the program, and aborts it.
  std::optional<base::Listener> listener = {};
};

}  // namespace grapevine::rpc
