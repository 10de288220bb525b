#include "rpc/client.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/backoff.h"
#include "base/error_cause.h"
#include "rpc/client_connection.h"
#include "rpc/io_threads.h"
#include "rpc/late_timeout.h"
#include "rpc/proxy_tunnel.h"
#include "rpc/resolver.h"
#include "rpc/unix_socket.h"

namespace grapevine::rpc {

using base::Duration;
using base::Endpoint;
using base::Error;
using base::ErrorCode;
using base::Handle;
using base::Result;

using DialDone = std::move_only_function<void(Result<std::unique_ptr<base::Connection>>)>;

class PendingDial;

struct GrpcTransport::Shared : std::enable_shared_from_this<GrpcTransport::Shared> {
  Shared(base::IoLoop& used_loop, base::Workers& used_workers, ClientOptions used_options, base::Metrics* registry)
      : loop(used_loop),
        resolver(used_loop, used_workers),
        options(std::move(used_options)),
        metrics(std::make_shared<RpcMetrics>(registry)) {}

  base::IoLoop& loop;
  Resolver resolver;
  ClientOptions options;
  std::shared_ptr<RpcMetrics> metrics;
  TlsContext tls{TlsContext::Role::kClient};
  std::shared_ptr<SharedBuffers> buffers = std::make_shared<SharedBuffers>(loop);
  Duration farthest{};  // the longest round trip to a server that TLS has authenticated
  std::uint64_t next_dial = 0;
  std::map<std::uint64_t, std::shared_ptr<PendingDial>> dials;
};

enum class DialKind : std::uint8_t { kLookUp, kOnce, kUntilTimeIsOver };

// Returns the host to look up for a connection to `target`: its proxy, if it has one.
Result<HostPort> FirstStop(const HostPort& target, const Proxy* proxy) {
  return proxy != nullptr ? SplitEndpoint(proxy->endpoint) : target;
}

// One dial: look up, then one address after the other, and, if time is left to it, all of them again after a pause. Or
// only the look-up, which is tried again as well and ends with no connection.
class PendingDial : public std::enable_shared_from_this<PendingDial> {
 public:
  PendingDial(std::shared_ptr<GrpcTransport::Shared> shared, std::uint64_t id, DialKind kind, Endpoint endpoint,
              DialDone done)
      : shared_(std::move(shared)), id_(id), kind_(kind), endpoint_(std::move(endpoint)), done_(std::move(done)) {}

  void Start(Duration timeout) {
    timeout_ = timeout;
    due_ = shared_->loop.Now() + timeout;
    GiveUpAfter(timeout);
    step_ = shared_->loop.After(Duration::zero(), [this] { LookUp(); });
  }
  void Cancel() {
    step_.Reset();
    limit_.Reset();
    watch_.reset();
    if (connection_) connection_->Close();
  }

 private:
  // TLS and HTTP/2 need up to three round trips after TCP's; one more is for a lost packet.
  static constexpr int kHandshakeRoundTrips = 4;

  void GiveUpAfter(Duration timeout) {
    limit_ = shared_->loop.After(timeout, [this, end = shared_->loop.Now() + timeout] {
      if (shared_->loop.Now() - end >= kLateTimeout && !std::exchange(was_late_, true)) {
        due_ = shared_->loop.Now() + timeout_;
        GiveUpAfter(timeout_);
        return;
      }
      const std::string last = last_error_ ? last_error_->message : "no answer";
      const bool is_silent = !last_error_ || last_error_->code == ErrorCode::kTimeout;
      Finish(
          base::WithCause(is_silent ? base::ErrorCause::kSilentServer : base::ErrorCause::kNone,
                          base::Fail(ErrorCode::kTimeout, "dial {}: time is over; last failure: {}", endpoint_, last)));
    });
  }

  // A host cannot gain time by answering slowly: only distances count that authenticated servers have shown.
  void AllowForDistance() {
    if (attempted_ >= due_) return;
    GiveUpAfter(due_ - shared_->loop.Now() + kHandshakeRoundTrips * std::min(round_trip_, shared_->farthest));
  }

  void OnSecured() {
    if (!shared_->options.tls || is_unix_) return;
    shared_->farthest = std::max(shared_->farthest, round_trip_);
    AllowForDistance();
  }

  void LookUp() {
    if (const auto path = UnixPath(endpoint_)) {
      OnAddresses(UnixAddresses(*path));
      return;
    }
    auto parts = SplitEndpoint(endpoint_);
    if (!parts) {
      Failed(parts.error());
      return;
    }
    host_ = parts->host;
    proxy_ = shared_->options.proxies.For(parts->host, parts->port);
    const auto stop = FirstStop(*parts, proxy_);
    if (auto numeric = ParseNumeric(*stop)) {
      OnAddresses(std::move(numeric));
      return;
    }
    step_ = shared_->resolver.LookUp(
        *stop, [this](Result<std::vector<SocketAddress>> found) { OnAddresses(std::move(found)); });
  }

  Result<std::vector<SocketAddress>> UnixAddresses(const std::string& path) {
    if (!shared_->options.allow_unix) return base::Fail(ErrorCode::kInvalid, "unix sockets are not dialled here");
    GRAPEVINE_ASSIGN(auto&& address, UnixAddress(path));
    is_unix_ = true;
    return std::vector{address};
  }

  void OnAddresses(Result<std::vector<SocketAddress>> found) {
    if (!found) {
      Failed(found.error());
      return;
    }
    if (kind_ == DialKind::kLookUp) {
      Finish(nullptr);
      return;
    }
    addresses_ = std::move(*found);
    next_address_ = 0;
    Attempt();
  }

  void Attempt() {
    attempted_ = shared_->loop.Now();
    const SocketAddress& address = addresses_[next_address_++];
    auto socket = StartConnect(address);
    if (!socket) {
      Failed(socket.error());
      return;
    }
    socket_ = std::move(*socket);
    watch_ = shared_->loop.Watch(socket_.descriptor(), [this, address](base::IoReady) { OnConnected(address); });
    watch_->SetInterest(false, true);
    if (next_address_ == addresses_.size()) return;
    step_ = shared_->loop.After(shared_->options.address_patience, [this, address] {
      watch_.reset();
      Failed({ErrorCode::kTimeout, fmt::format("connect to {}: no answer", address.ToString())});
    });
  }

  void OnConnected(const SocketAddress& address) {
    const auto keep = shared_from_this();
    step_.Reset();
    watch_.reset();
    if (const auto connected = FinishConnect(socket_, address); !connected) {
      Failed(connected.error());
      return;
    }
    if (is_unix_ && !IsTrustedServer(socket_)) {
      shared_->metrics->Refused("other_user");
      Finish(base::Fail(ErrorCode::kDenied, "dial {}: the program that listens there runs as another user", endpoint_));
      return;
    }
    if (proxy_ != nullptr) {
      AskProxy();
    } else {
      OpenConnection();
    }
  }

  void AskProxy() {
    const std::string request = TunnelRequest(*proxy_, endpoint_);
    // The first bytes of a connection find room.
    if (send(socket_.descriptor(), request.data(), request.size(), MSG_NOSIGNAL) != std::ssize(request)) {
      Failed({ErrorCode::kUnavailable, "connection lost"});
      return;
    }
    last_error_ = Error{ErrorCode::kTimeout, ThroughProxy("no answer")};
    watch_ = shared_->loop.Watch(socket_.descriptor(), [this, answer = TunnelAnswer()](base::IoReady) mutable {
      const auto keep = shared_from_this();
      const auto is_open = answer.Read(socket_);
      if (is_open && !*is_open) return;
      watch_.reset();
      if (is_open) {
        OpenConnection();
      } else {
        Failed(is_open.error());
      }
    });
    watch_->SetInterest(true, false);
  }
  std::string ThroughProxy(const std::string& reason) const {
    return fmt::format("through the proxy {} (HTTPS_PROXY; NO_PROXY names the hosts that are reached without it): {}",
                       proxy_->endpoint, reason);
  }

  void OpenConnection() {
    round_trip_ = shared_->loop.Now() - attempted_;
    AllowForDistance();
    std::unique_ptr<TlsConnection> tls;
    if (shared_->options.tls && !is_unix_) {
      const std::string& name = shared_->options.tls->server_name;
      auto connection = TlsConnection::Connect(shared_->tls, *shared_->options.tls, name.empty() ? host_ : name,
                                               shared_->loop.WallNow());
      if (!connection) {
        Failed(connection.error());
        return;
      }
      tls = std::move(*connection);
    }
    const ConnectionSettings settings{.session = {.side = StreamCore::Side::kClient,
                                                  .limits = shared_->options.limits,
                                                  .authority = is_unix_ ? "localhost" : endpoint_},
                                      .keepalive = shared_->options.keepalive};
    connection_ = MakeConnection(shared_->loop, shared_->options.io_threads.get(), settings, std::move(socket_),
                                 std::move(tls), shared_->buffers, shared_->metrics);
    connection_->Start({.secured = [this] { OnSecured(); },
                        .ready = [this] { OnReady(); },
                        .request = nullptr,
                        .closed = [this](const Error& error) { Failed(error); }});
  }

  void OnReady() {
    Finish(
        std::unique_ptr<base::Connection>(std::make_unique<ClientConnection>(shared_->loop, std::move(connection_))));
  }
  void Failed(const Error& error) {
    const auto keep = shared_from_this();
    socket_.Close();
    connection_.reset();
    last_error_ = error;
    if (proxy_ != nullptr) last_error_->message = ThroughProxy(error.message);
    if (error.code == ErrorCode::kDenied) shared_->metrics->HandshakeFailed("tls");
    const bool may_pass = error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout;
    if (may_pass && next_address_ < addresses_.size()) {
      step_ = shared_->loop.After(Duration::zero(), [this] { Attempt(); });
    } else if (!may_pass || kind_ == DialKind::kOnce) {
      Finish(base::Wrap(*last_error_, "dial {}", endpoint_));
    } else {
      const Duration pause = base::DoublingPause(retries_++, shared_->options.first_retry, shared_->options.last_retry);
      step_ = shared_->loop.After(pause, [this] { LookUp(); });
    }
  }
  void Finish(Result<std::unique_ptr<base::Connection>> result) {
    const auto keep = shared_->dials.extract(id_);
    const auto self = shared_from_this();
    if (!result) Cancel();
    limit_.Reset();
    auto done = std::move(done_);
    done(std::move(result));
  }

  std::shared_ptr<GrpcTransport::Shared> shared_;
  std::uint64_t id_;
  DialKind kind_;
  bool was_late_ = false;
  Duration timeout_{};
  Endpoint endpoint_;
  DialDone done_;
  std::uint64_t retries_ = 0;
  std::string host_;
  const Proxy* proxy_ = nullptr;
  bool is_unix_ = false;
  std::vector<SocketAddress> addresses_;
  std::size_t next_address_ = 0;
  Socket socket_;
  std::unique_ptr<base::IoWatch> watch_;
  std::shared_ptr<GrpcConnection> connection_;
  std::optional<Error> last_error_;
  base::SteadyTime due_;  // without any allowance for the distance
  Duration round_trip_{};
  base::SteadyTime attempted_;
  Handle step_;
  Handle limit_;
};

GrpcTransport::GrpcTransport(base::IoLoop& loop, base::Workers& workers, ClientOptions options, base::Metrics* metrics)
    : shared_(std::make_shared<Shared>(loop, workers, std::move(options), metrics)) {}

GrpcTransport::~GrpcTransport() {
  for (auto& [id, dialer] : std::exchange(shared_->dials, {})) dialer->Cancel();
}

namespace {

Handle StartDial(const std::shared_ptr<GrpcTransport::Shared>& shared, DialKind kind, Endpoint endpoint,
                 Duration timeout, DialDone done) {
  const std::uint64_t id = shared->next_dial++;
  auto dialer = std::make_shared<PendingDial>(shared, id, kind, std::move(endpoint), std::move(done));
  shared->dials.emplace(id, dialer);
  dialer->Start(timeout);
  return Handle([weak = std::weak_ptr(shared), id] {
    const auto alive = weak.lock();
    if (!alive) return;
    if (const auto dial = alive->dials.extract(id)) dial.mapped()->Cancel();
  });
}

}  // namespace

Handle GrpcTransport::Dial(Endpoint endpoint, Duration timeout, DialDone done) {
  return StartDial(shared_, DialKind::kUntilTimeIsOver, std::move(endpoint), timeout, std::move(done));
}

Handle GrpcTransport::DialOnce(Endpoint endpoint, Duration timeout, DialDone done) {
  return StartDial(shared_, DialKind::kOnce, std::move(endpoint), timeout, std::move(done));
}

std::optional<Handle> GrpcTransport::LookUp(const Endpoint& endpoint, Duration timeout,
                                            std::move_only_function<void(Result<void>)> found) {
  if (UnixPath(endpoint)) return std::nullopt;
  const auto parts = SplitEndpoint(endpoint);
  if (!parts) return std::nullopt;
  const auto stop = FirstStop(*parts, shared_->options.proxies.For(parts->host, parts->port));
  if (ParseNumeric(*stop)) return std::nullopt;
  return StartDial(shared_, DialKind::kLookUp, endpoint, timeout,
                   [found = std::move(found)](const Result<std::unique_ptr<base::Connection>>& known) mutable {
                     found(known ? Result<void>() : std::unexpected(known.error()));
                   });
}

}  // namespace grapevine::rpc
