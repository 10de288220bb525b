#include "rpc/server.h"

#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "base/access_table.h"
#include "base/client_host.h"
#include "base/silence.h"
#include "rpc/io_threads.h"
#include "rpc/late_timeout.h"
#include "rpc/method_table.h"
#include "rpc/request_budget.h"
#include "rpc/unix_socket.h"

namespace grapevine::rpc {

using base::Duration;
using base::Endpoint;
using base::Error;
using base::ErrorCode;
using base::Handle;
using base::Result;

namespace {

constexpr int kAcceptsPerEvent = 16;
constexpr Duration kAcceptPause = 100ms;  // when the process has no file descriptors left
constexpr Duration kRoomPause = 10ms;     // when too many handshakes are in progress, or workers are behind
// While workers are behind, a handshake's timeout is restarted until the connection is this old.
constexpr Duration kMaxBacklogWait = 30s;
constexpr Duration kRetiredHandshakeWait = 1s;  // A retired server expects calls of unfinished handshakes for so long.

// Returns a host that clients on this machine can dial, also if the server listens on all interfaces.
std::string DialableHost(const std::string& host) {
  if (host.empty() || host == "0.0.0.0") return "127.0.0.1";
  if (host == "::") return "[::1]";
  return host.find(':') != std::string::npos ? "[" + host + "]" : host;
}

// Limits unfinished handshakes to a quarter of the file descriptors, so that silent connections leave enough for the
// ledger and for clients.
std::size_t HandshakeLimit(std::size_t wanted) {
  rlimit descriptors{};
  if (getrlimit(RLIMIT_NOFILE, &descriptors) == 0) wanted = std::min<std::size_t>(wanted, descriptors.rlim_cur / 4);
  return std::max<std::size_t>(wanted, 1);
}

// One client host may use half of the memory for requests, and that half must hold two messages of the largest size.
std::shared_ptr<RequestMemory> MemoryFor(const ServerOptions& options) {
  std::size_t largest = std::min<std::size_t>(options.limits.max_receive_message_bytes, UINT32_MAX);
  if (options.request_budget.bytes > 0) largest = std::min(largest, options.request_budget.bytes);
  // A message above the budget arrives alone, so the half grows by only one such message's excess.
  const std::size_t alone =
      std::min(options.request_budget.max_message_bytes, options.limits.max_receive_message_bytes);
  const std::size_t excess = std::max(alone, largest) - largest;
  return std::make_shared<RequestMemory>(std::max(options.max_request_bytes, 4 * largest) + 2 * excess);
}

// Returns 90 to 110 % of `age`, so that clients that connected together do not return together.
Duration SpreadAge(Duration age, std::uint64_t connection) {
  return age / 100 * static_cast<Duration::rep>(90 + connection % 21);
}

struct Listener {
  Socket socket;
  std::unique_ptr<UnixSocketFile> file;  // only a unix socket has one
  Endpoint address;                      // where it can be dialled
};

Result<Listener> ListenAt(const Endpoint& address) {
  if (const auto path = UnixPath(address)) {
    GRAPEVINE_ASSIGN(auto&& listener, ListenUnix(*path));
    return Listener{.socket = std::move(listener.socket), .file = std::move(listener.file), .address = address};
  }
  GRAPEVINE_ASSIGN(const auto& parts, SplitEndpoint(address));
  GRAPEVINE_ASSIGN(auto&& socket, rpc::Listen(address));
  const auto port = LocalAddress(socket).port();
  return Listener{
      .socket = std::move(socket), .file = nullptr, .address = fmt::format("{}:{}", DialableHost(parts.host), port)};
}

// Returns the limit in the method's row, or nothing if there is no row or the server cannot keep to its audience.
std::optional<std::size_t> FindRequestLimit(const ServerOptions& options, base::Listener listener,
                                            std::string_view method) {
  const base::AccessRule* const rule = base::FindAccessRule(listener, method);
  if (rule == nullptr) return std::nullopt;
  if (rule->audience == base::Audience::kOwnUser && !UnixPath(options.listen_address)) return std::nullopt;
  const bool accepts_any_certificate = options.tls && !options.tls->require_client_certificate;
  if (rule->audience == base::Audience::kLaunchedChaincode && accepts_any_certificate) return std::nullopt;
  return rule->max_request_bytes;
}

}  // namespace

class GrpcServer::Impl : public std::enable_shared_from_this<GrpcServer::Impl> {
 public:
  Impl(base::IoLoop& loop, ServerOptions options, Listener listener, base::Metrics* metrics)
      : loop_(loop),
        options_(std::move(options)),
        metrics_(std::make_shared<RpcMetrics>(metrics)),
        listener_(std::move(listener.socket)),
        file_(std::move(listener.file)),
        address_(std::move(listener.address)),
        methods_(metrics, options_.unary_methods) {
    if (options_.listener) {
      methods_.LimitRequests([this, own = *options_.listener](std::string_view method) {
        return FindRequestLimit(options_, own, method);
      });
    }
  }

  void Start() {
    watch_ = loop_.Watch(listener_.descriptor(), [this](base::IoReady) {
      const auto keep = shared_from_this();
      AcceptAvailable();
    });
    watch_->SetInterest(true, false);
  }
  void StopListening() {
    accept_pause_.Reset();
    watch_.reset();
    listener_.Close();
    file_.reset();
  }
  void Close() {
    StopListening();
    drain_.Reset();
    drained_ = nullptr;
    for (auto& [id, entry] : std::exchange(connections_, {})) {
      entry.connection->Close();
    }
  }
  void Shutdown(Duration drain, base::Task done) {
    StopListening();
    methods_.ExpectMethods([] { return true; });
    drained_ = std::move(done);
    for (const auto id : std::exchange(unauthenticated_, {})) {
      if (const auto entry = connections_.extract(id)) entry.mapped().connection->Close();
    }
    std::vector<std::shared_ptr<GrpcConnection>> all;
    for (const auto& [id, entry] : connections_) all.push_back(entry.connection);
    for (const auto& connection : all) connection->GoAway();
    drain_ = loop_.After(drain, [this] {
      const auto keep = shared_from_this();
      for (auto& [id, entry] : std::exchange(connections_, {})) entry.connection->Close();
      CheckDrained();
    });
    loop_.Post([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->CheckDrained();
    });
  }

  void RedirectClients() {
    for (const auto& [id, entry] : connections_) {
      if (!unauthenticated_.contains(id)) entry.connection->Retire();
    }
  }
  void Retire() {
    StopListening();
    RedirectClients();
    is_retired_ = true;
    retired_at_ = loop_.Now();
  }
  // A client that is in its handshake has calls waiting, too.
  bool TakesCalls() const {
    if (!unauthenticated_.empty() && loop_.Now() - retired_at_ < kRetiredHandshakeWait) return true;
    return std::ranges::any_of(connections_, [](const auto& entry) { return entry.second.connection->is_retiring(); });
  }
  std::vector<std::shared_ptr<StreamCore>> FindStreams(const MethodFilter& filter, std::size_t limit) const {
    std::vector<std::shared_ptr<StreamCore>> found;
    for (const auto& [id, entry] : connections_) {
      if (unauthenticated_.contains(id)) continue;
      for (const auto& [number, stream] : entry.connection->streams()) {
        if (!stream->ended() && filter(stream->method())) found.push_back(stream);
        if (found.size() == limit) return found;
      }
    }
    return found;
  }

  void WatchCalls(MethodFilter filter) { watched_ = std::move(filter); }
  base::SteadyTime last_watched_call() const { return last_watched_call_; }

  MethodTable& methods() { return methods_; }
  const Endpoint& address() const { return address_; }
  std::size_t unauthenticated() const { return unauthenticated_.size(); }
  std::size_t connections() const { return connections_.size() - unauthenticated_.size(); }

 private:
  // The state of a connection from the moment it is accepted.
  struct Entry {
    std::shared_ptr<GrpcConnection> connection;
    std::string client;  // the client's address
    base::SteadyTime accepted_at;
    bool has_timed_out = false;
    Handle timeout;  // the handshake timeout, and then the maximum age
    Handle open;     // set after the handshake; updates the metrics when it is destroyed
  };

  // If clients connect faster than handshakes can be computed, they are left in the kernel's queue, where their
  // handshake timeout has not started yet.
  void AcceptAvailable() {
    if (buffers_->gate.is_crowded()) return;
    if (buffers_->gate.has_backlog()) return PauseAccepting(kRoomPause);
    for (int i = 0; i < kAcceptsPerEvent && listener_.is_open(); ++i) {
      if (IsFull() && !MayDropOldest()) return PauseAccepting(kRoomPause);
      Socket socket(accept4(listener_.descriptor(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
      if (!socket.is_open()) {
        if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
          Overloaded(
              "no_descriptors",
              "clients must wait: no file descriptor or memory is left; raise the limit of open files (ulimit -n)");
          PauseAccepting(kAcceptPause);
        }
        if (errno != ECONNABORTED && errno != EINTR) break;
        continue;
      }
      Admit(std::move(socket));
    }
  }
  // Pauses accepting, because a listener that stays ready would keep the loop busy.
  void PauseAccepting(Duration pause) {
    watch_->SetInterest(false, false);
    accept_pause_ = loop_.After(pause, [this] { watch_->SetInterest(true, false); });
  }
  // Returns whether a new connection can be accepted only by dropping one that has not finished its handshake.
  bool IsFull() const {
    if (unauthenticated_.empty()) return false;
    return unauthenticated_.size() >= max_unauthenticated_ || connections_.size() >= options_.max_connections;
  }
  bool MayDropOldest() const {
    return loop_.Now() - connections_.at(*unauthenticated_.begin()).accepted_at >= options_.handshake_patience;
  }
  void Overloaded(const char* counter, const std::string& text) {
    metrics_->Refused(counter);
    if (options_.overloaded) options_.overloaded(text);
  }
  void Admit(Socket socket) {
    if (file_ && !IsTrustedClient(socket)) {
      metrics_->Refused("other_user");
      return;
    }
    if (IsFull()) {
      const std::uint64_t oldest = *unauthenticated_.begin();
      Overloaded("unauthenticated_connections", fmt::format("dropped the connection from {}: {} connections have not "
                                                            "finished their handshake, and this one has taken longest",
                                                            connections_.at(oldest).client, unauthenticated_.size()));
      Forget(oldest);
    }
    if (connections_.size() >= options_.max_connections) {
      Overloaded("connections", fmt::format("refused a connection from {}: {} are open, which is the limit; clients "
                                            "should keep one connection for all their calls",
                                            RemoteAddress(socket).ToString(), connections_.size()));
      return;
    }
    StartConnection(std::move(socket));
  }

  void StartConnection(Socket socket) {
    std::string client = RemoteAddress(socket).ToString();
    std::unique_ptr<TlsConnection> tls;
    if (options_.tls && !file_) {
      auto connection = TlsConnection::Accept(tls_, *options_.tls, loop_.WallNow());
      if (!connection) {
        Refused("configuration", client, connection.error());
        return;
      }
      tls = std::move(*connection);
    }
    const ConnectionSettings settings{
        .session = {.side = StreamCore::Side::kServer,
                    .limits = options_.limits,
                    .authority = {},
                    .min_ping_interval = options_.min_ping_interval,
                    .tolerated_pings = options_.tolerated_pings,
                    .memory = std::make_shared<RequestMemory::Account>(memory_, base::ClientHost(client)),
                    .budget = budget_},
        .keepalive = options_.keepalive};
    const std::uint64_t id = next_id_++;
    Entry& entry = connections_[id];
    entry.connection = MakeConnection(loop_, options_.io_threads.get(), settings, std::move(socket), std::move(tls),
                                      buffers_, metrics_);
    entry.client = std::move(client);
    entry.accepted_at = loop_.Now();
    entry.timeout = loop_.After(options_.handshake_timeout, [this, id] { TimedOut(id); });
    unauthenticated_.insert(id);
    entry.connection->Start({.secured = nullptr,
                             .ready = [this, id] { Ready(id); },
                             .request =
                                 [this](std::shared_ptr<StreamCore> request) {
                                   const auto keep = shared_from_this();
                                   if (watched_ && watched_(request->method())) last_watched_call_ = loop_.Now();
                                   const bool is_probe = request->method() == methods::kProbe;
                                   if (!methods_.Dispatch(std::move(request)) && !is_probe)
                                     metrics_->Refused("unknown_method");
                                 },
                             .closed = [this, id](const Error& error) { Closed(id, error); },
                             .slowed = [this, id] { Slowed(id); }});
  }

  void Slowed(std::uint64_t id) {
    Overloaded("reset", fmt::format("slowed down the connection from {}: more than {} of its calls per second are "
                                    "cancelled or time out",
                                    connections_.at(id).client, options_.limits.resets_per_second));
  }

  void Ready(std::uint64_t id) {
    const auto found = connections_.find(id);
    if (found == connections_.end()) return;
    found->second.timeout.Reset();
    metrics_->ConnectionOpened();
    found->second.open = Handle([metrics = metrics_] { metrics->ConnectionClosed(); });
    unauthenticated_.erase(id);
    GrpcConnection& connection = *found->second.connection;
    if (is_retired_) return connection.Retire();
    if (options_.max_connection_age == Duration::zero()) return;
    found->second.timeout =
        loop_.After(SpreadAge(options_.max_connection_age, id), [&connection] { connection.Retire(); });
  }
  // Many connections may be accepted before their first messages arrive. If their handshakes then wait for workers,
  // that is not the clients' fault, so the timeout is restarted.
  void TimedOut(std::uint64_t id) {
    Entry& entry = connections_.at(id);
    const Duration age = loop_.Now() - entry.accepted_at;
    const bool is_late = !std::exchange(entry.has_timed_out, true) && age - options_.handshake_timeout >= kLateTimeout;
    if (is_late || (buffers_->gate.has_backlog() && age < kMaxBacklogWait)) {
      entry.timeout = loop_.After(options_.handshake_timeout, [this, id] { TimedOut(id); });
      return;
    }
    const auto keep = shared_from_this();
    metrics_->HandshakeFailed("timeout");
    Forget(id);
  }
  void Closed(std::uint64_t id, const Error& error) {
    const auto keep = shared_from_this();
    const auto found = connections_.find(id);
    if (found != connections_.end() && unauthenticated_.contains(id)) {
      if (error.code == ErrorCode::kDenied) {
        Refused("tls", found->second.client, error);
      } else {
        metrics_->HandshakeFailed("connection_lost");
      }
    }
    Forget(id);
  }
  void Refused(const char* counter, const std::string& client, const Error& reason) {
    metrics_->HandshakeFailed(counter);
    if (options_.refused) options_.refused(client, reason);
  }
  void Forget(std::uint64_t id) {
    auto entry = connections_.extract(id);
    if (!entry) return;
    unauthenticated_.erase(id);
    entry.mapped().connection->Close();
    CheckDrained();
  }
  void CheckDrained() {
    if (!drained_ || !connections_.empty()) return;
    drain_.Reset();
    std::exchange(drained_, nullptr)();
  }

  base::IoLoop& loop_;
  ServerOptions options_;
  const std::size_t max_unauthenticated_ = HandshakeLimit(options_.max_unauthenticated);
  const std::shared_ptr<RequestMemory> memory_ = MemoryFor(options_);
  const std::shared_ptr<RequestBudget> budget_ =
      options_.request_budget.bytes == 0 ? nullptr : std::make_shared<RequestBudget>(loop_, options_.request_budget);
  MethodFilter watched_;
  base::SteadyTime last_watched_call_ = base::SteadyTime::min();
  std::shared_ptr<RpcMetrics> metrics_;
  TlsContext tls_{TlsContext::Role::kServer};
  std::shared_ptr<SharedBuffers> buffers_ = std::make_shared<SharedBuffers>(loop_);
  Socket listener_;
  std::unique_ptr<UnixSocketFile> file_;  // only a unix socket has one
  Endpoint address_;
  std::unique_ptr<base::IoWatch> watch_;
  MethodTable methods_;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, Entry> connections_;
  std::set<std::uint64_t> unauthenticated_;  // connections whose handshake is not over
  Handle accept_pause_;
  bool is_retired_ = false;
  base::SteadyTime retired_at_{};
  base::Task drained_;
  Handle drain_;
};

GrpcServer::GrpcServer(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
GrpcServer::~GrpcServer() { impl_->Close(); }

Result<std::unique_ptr<GrpcServer>> GrpcServer::Listen(base::IoLoop& loop, ServerOptions options,
                                                       base::Metrics* metrics) {
  GRAPEVINE_ASSIGN(auto&& listener, ListenAt(options.listen_address));
  auto impl = std::make_shared<Impl>(loop, std::move(options), std::move(listener), metrics);
  impl->Start();
  return std::unique_ptr<GrpcServer>(new GrpcServer(std::move(impl)));
}

Handle GrpcServer::ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler) {
  return impl_->methods().ServeStream(std::move(method), std::move(handler));
}
Handle GrpcServer::ServeUnary(std::string method, std::function<void(std::unique_ptr<base::UnaryCall>)> handler) {
  return impl_->methods().ServeUnary(std::move(method), std::move(handler));
}
void GrpcServer::ExpectMethods(std::function<bool()> may_come) { impl_->methods().ExpectMethods(std::move(may_come)); }
const Endpoint& GrpcServer::address() const { return impl_->address(); }
void GrpcServer::RedirectClients() { impl_->RedirectClients(); }
void GrpcServer::Retire() { impl_->Retire(); }
bool GrpcServer::takes_calls() const { return impl_->TakesCalls(); }
bool GrpcServer::HasStream(const MethodFilter& filter) const { return !impl_->FindStreams(filter, 1).empty(); }
void GrpcServer::WatchCalls(MethodFilter filter) { impl_->WatchCalls(std::move(filter)); }
base::SteadyTime GrpcServer::last_watched_call() const { return impl_->last_watched_call(); }
void GrpcServer::FinishStreams(const MethodFilter& filter, const base::Status& status) {
  for (const auto& stream : impl_->FindStreams(filter, SIZE_MAX)) stream->Finish(status);
}
void GrpcServer::Shutdown(Duration drain, base::Task done) { impl_->Shutdown(drain, std::move(done)); }
std::size_t GrpcServer::connections() const { return impl_->connections(); }
std::size_t GrpcServer::unauthenticated() const { return impl_->unauthenticated(); }

}  // namespace grapevine::rpc
