// One HTTP/2 connection on a socket, either side: moves bytes between Link and Session, writes once per turn of the
// loop, and watches over keepalive.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "base/io_loop.h"
#include "base/result.h"
#include "base/transport.h"
#include "rpc/grpc_connection.h"
#include "rpc/link.h"
#include "rpc/session.h"

namespace grapevine::rpc {

class HttpConnection final : public std::enable_shared_from_this<HttpConnection>,
                             public GrpcConnection,
                             public LinkEvents,
                             public SessionEvents {
 public:
  using Callbacks = GrpcConnection::Callbacks;

  // `loop` must outlive it.
  HttpConnection(base::IoLoop& loop, const ConnectionSettings& settings, Socket socket,
                 std::unique_ptr<TlsConnection> tls, std::shared_ptr<SharedBuffers> buffers,
                 std::shared_ptr<RpcMetrics> metrics);
  ~HttpConnection() override;

  void Start(Callbacks callbacks) override;
  std::shared_ptr<StreamCore> Open(std::string_view method, const base::CallOptions& options) override;
  const base::PeerInfo& peer() const override { return *peer_; }
  const Streams& streams() const override { return session_->streams(); }
  void OnClosed(std::function<void(const base::Error&)> closed) override { callbacks_.closed = std::move(closed); }
  void GoAway() override;
  void Retire() override;
  bool is_retiring() const override { return is_retiring_; }
  void Close() override;

  // Takes the place of Start for a socket whose handshake was made on another loop. Callbacks may run within this call.
  void Resume(Callbacks callbacks, FinishedHandshake handshake);
  // Leaves what the remote sends in the socket, or reads it again.
  void HoldReading(bool is_held);
  // Calls `retired` as soon as is_retiring() is false, which may be within this call.
  void WhenRetired(base::Task retired);
  // These return null before `secured`.
  const Session* session() const { return session_.get(); }
  Session* session() { return session_.get(); }

 private:
  void OnSecured() override;
  void OnReceived(base::ByteView plaintext) override;
  void OnDrained() override;
  void OnBroken(const base::Error& error) override;
  void OnOutput() override;
  void OnAnswer() override;
  void OnSettings() override;
  void OnRequest(std::shared_ptr<StreamCore> stream) override;

  // Stops or resumes reading, as the session asks.
  void Pace();
  void Flush();
  // One batch; false when nothing more can be written now.
  bool WriteBatch(std::size_t& budget);
  // The session is over and everything has been written.
  void EndInGoodOrder();
  void CheckAlive();
  void Fail(const base::Error& error);

  base::IoLoop& loop_;
  ConnectionSettings settings_;
  std::shared_ptr<RpcMetrics> metrics_;
  Link link_;
  Callbacks callbacks_;
  std::shared_ptr<const base::PeerInfo> peer_ = std::make_shared<base::PeerInfo>();
  std::unique_ptr<Session> session_;  // exists from OnSecured on
  bool closed_ = false;
  bool flush_scheduled_ = false;
  bool leaving_ = false;  // alive_timer_ waits for the client to close
  base::Handle flush_;
  base::Handle answer_;  // An answer waits for other output until this timer ends.
  base::SteadyTime last_received_{};
  base::SteadyTime pinged_at_{};
  bool ping_pending_ = false;
  base::Handle alive_timer_;
  bool is_paused_ = false;  // nothing is read
  bool is_held_ = false;
  base::Handle pause_;
  bool is_retiring_ = false;  // between the two GOAWAYs
  base::Handle retirement_;
  base::Task retired_;
};

}  // namespace grapevine::rpc
