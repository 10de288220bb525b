// The main loop's half of a connection whose TLS and HTTP/2 run on an I/O thread (docs/internals/io-threads.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/io_loop.h"
#include "rpc/grpc_connection.h"
#include "rpc/io_threads.h"
#include "rpc/link.h"

namespace grapevine::rpc {

class ConnectionRelay;

// It completes the TLS handshake as every connection does, and then gives the socket to a ConnectionRelay. Its streams
// are ordinary StreamCores, so credit, deadlines, budgets and metrics stay on the main loop.
class ThreadedConnection final : public std::enable_shared_from_this<ThreadedConnection>,
                                 public GrpcConnection,
                                 public LinkEvents {
 public:
  // `loop` is the main loop of `thread`, and must outlive the connection.
  ThreadedConnection(base::IoLoop& loop, std::shared_ptr<const IoThreads::Thread> thread, ConnectionSettings settings,
                     Socket socket, std::unique_ptr<TlsConnection> tls, std::shared_ptr<SharedBuffers> buffers,
                     std::shared_ptr<RpcMetrics> metrics);
  ~ThreadedConnection() override;

  void Start(Callbacks callbacks) override;
  void OnClosed(std::function<void(const base::Error&)> closed) override { callbacks_.closed = std::move(closed); }
  void Close() override;
  bool is_retiring() const override { return is_retiring_; }
  std::shared_ptr<StreamCore> Open(std::string_view method, const base::CallOptions& options) override;
  const base::PeerInfo& peer() const override { return *peer_; }
  const Streams& streams() const override { return streams_; }
  void GoAway() override;
  void Retire() override;

  // --- The relay's tasks call these, as long as is_open() holds.
  struct Request {
    std::int32_t number = 0;
    std::string method;
    base::Metadata metadata;
    std::optional<base::Duration> timeout;
  };
  bool is_open() const { return relay_ != nullptr; }
  const Callbacks& callbacks() const { return callbacks_; }
  RpcMetrics& metrics() { return *metrics_; }
  // Returns null if the stream has ended.
  std::shared_ptr<StreamCore> Find(std::int32_t number) const;
  void OnRequest(Request request);
  void OnRoundTrip(base::Duration round_trip) { round_trip_ = round_trip; }
  void OnStreamEnd(std::int32_t number, const base::Status& status);
  // Tells the relay that everything it has sent so far was handled.
  void Acknowledge(std::size_t bytes);
  void OnRetired() { is_retiring_ = false; }
  void OnBroken(const base::Error& error) override;

 private:
  class Carrier;

  void OnSecured() override;
  void OnReceived(base::ByteView /*plaintext*/) override {}
  void OnDrained() override {}

  std::shared_ptr<StreamCore> AddStream(std::int32_t number);
  // Calls `action` with the relay, on its thread.
  template <typename Action>
  void ToRelay(Action action);

  base::IoLoop& loop_;
  const std::shared_ptr<const IoThreads::Thread> thread_;
  const ConnectionSettings settings_;
  const std::shared_ptr<RpcMetrics> metrics_;
  const std::unique_ptr<StreamCarrier> carrier_;
  Link handshake_;
  Callbacks callbacks_;
  std::shared_ptr<const base::PeerInfo> peer_;
  std::unique_ptr<ConnectionRelay> relay_;  // Only tasks on the I/O thread use it, and the last one destroys it.
  Streams streams_;
  std::uint32_t opened_ = 0;  // A client numbers its streams before HTTP/2 gives them ids.
  base::Duration round_trip_{};
  bool is_retiring_ = false;
};

}  // namespace grapevine::rpc
