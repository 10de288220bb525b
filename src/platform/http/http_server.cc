#include "http/http_server.h"

#include <fcntl.h>
#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <microhttpd.h>
#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <cctype>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <map>
#include <optional>
#include <utility>

#include "base/ascii.h"
#include "base/client_host.h"
#include "http/delegating_credentials.h"
#include "http/http_thread.h"
#include "rpc/socket.h"

namespace grapevine::runtime {

class HttpServer::Impl {
 public:
  Impl(base::IoLoop& loop, HttpServerOptions options, Handler handler)
      : thread_(options.identity && options.identity->signer() ? std::make_unique<HttpThread>(loop) : nullptr),
        loop_(thread_ ? thread_->loop() : loop),
        options_(std::move(options)),
        handler_(std::move(handler)) {}
  ~Impl() {
    if (thread_) thread_->Stop();
    watch_.reset();
    for (auto& [connection, exchange] : exchanges_) Resume(connection, exchange);
    if (daemon_ != nullptr) MHD_stop_daemon(daemon_);
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  base::Result<void> Start() {
    GRAPEVINE_ASSIGN(auto&& listener, rpc::Listen(options_.listen_address));
    const auto host = rpc::SplitEndpoint(options_.listen_address);
    address_ = host->host.contains(':') ? fmt::format("[{}]:{}", host->host, rpc::LocalAddress(listener).port())
                                        : fmt::format("{}:{}", host->host, rpc::LocalAddress(listener).port());
    return StartDaemon(std::move(listener));
  }

  base::Result<void> Adopt(rpc::Socket listener) {
    address_ = rpc::LocalAddress(listener).ToString();
    return StartDaemon(std::move(listener));
  }

  const base::Endpoint& address() const { return address_; }
  std::size_t connections() const { return connections_; }

 private:
  // A connection with its one request.
  struct Exchange {
    std::string client;
    base::Handle deadline;
    std::string target;
    std::string body;
    std::size_t max_body_bytes = 0;
    bool is_too_large = false;
    bool is_asked = false;      // the handler has been called
    bool is_suspended = false;  // the library leaves the connection alone until the handler responds
    base::Handle handling;
    std::optional<base::HttpResponse> response;
  };

  // The socket of a request that was refused before its body came.
  struct Drain {
    rpc::Socket socket;
    std::unique_ptr<base::IoWatch> watch;
    base::Handle deadline;
  };

  base::Result<void> StartDaemon(rpc::Socket listener) {
    GRAPEVINE_TRY(thread_ ? thread_->Adapt(options_, handler_) : base::Result<void>());
    std::vector<MHD_OptionItem> items = {
        {MHD_OPTION_LISTEN_SOCKET, listener.descriptor(), nullptr},
        {MHD_OPTION_CONNECTION_LIMIT, static_cast<std::intptr_t>(options_.max_connections), nullptr},
        {MHD_OPTION_CONNECTION_MEMORY_LIMIT, static_cast<std::intptr_t>(options_.connection_bytes), nullptr},
        {MHD_OPTION_NOTIFY_CONNECTION, reinterpret_cast<std::intptr_t>(&OnConnection), this},
        {MHD_OPTION_URI_LOG_CALLBACK, reinterpret_cast<std::intptr_t>(&OnTarget), this}};
    unsigned flags = MHD_USE_EPOLL;
    flags |= MHD_ALLOW_SUSPEND_RESUME;
    std::string chain;  // The library reads these texts at once.
    std::string key;
    std::string authorities;
    if (options_.identity) {
      chain = options_.identity->ChainPem();
      key = options_.identity->KeyPem();
      for (const std::string& pem : options_.client_authorities) authorities += pem + "\n";
      flags |= MHD_USE_TLS;
      if (options_.identity->signer()) {
        GRAPEVINE_ASSIGN(credentials_, DelegatingCredentials::Make(*options_.identity, authorities));
        items.push_back({MHD_OPTION_HTTPS_CERT_CALLBACK, 0, reinterpret_cast<void*>(&NoCertificate)});
      } else {
        items.push_back({MHD_OPTION_HTTPS_MEM_CERT, 0, chain.data()});
        items.push_back({MHD_OPTION_HTTPS_MEM_KEY, 0, key.data()});
      }
      items.push_back({MHD_OPTION_HTTPS_PRIORITIES, 0, priorities_.data()});
      if (!authorities.empty()) items.push_back({MHD_OPTION_HTTPS_MEM_TRUST, 0, authorities.data()});
    }
    items.push_back({.option = MHD_OPTION_END, .value = 0, .ptr_value = nullptr});
    daemon_ =
        MHD_start_daemon(flags, 0, &OnAccept, this, &OnRequest, this, MHD_OPTION_ARRAY, items.data(), MHD_OPTION_END);
    if (daemon_ == nullptr) return base::Fail(base::ErrorCode::kIo, "libmicrohttpd does not start");
    [[maybe_unused]] const int owned_by_daemon = listener.Release();
    watch_ =
        loop_.Watch(MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd, [this](base::IoReady) { Run(); });
    watch_->SetInterest(true, false);
    if (thread_) thread_->Start();
    return {};
  }

  void Run() {
    made_room_ = false;
    MHD_run(daemon_);
    MHD_UNSIGNED_LONG_LONG milliseconds = 0;
    if (made_room_) {
      RunAfter(base::Duration::zero());
    } else if (MHD_get_timeout(daemon_, &milliseconds) == MHD_YES) {
      RunAfter(std::chrono::milliseconds(milliseconds));
    } else {
      again_.Reset();
    }
  }
  void RunAfter(base::Duration delay) {
    again_ = loop_.After(delay, [this] { Run(); });
  }

  static int DescriptorOf(MHD_Connection* connection) {
    return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
  }
  // `get` is getpeername or getsockname.
  static std::string AddressOf(MHD_Connection* connection, int (*get)(int, sockaddr*, socklen_t*)) {
    rpc::SocketAddress address{.size = sizeof(sockaddr_storage)};
    return get(DescriptorOf(connection), address.raw(), &address.size) == 0 ? address.ToString() : "unknown";
  }
  static gnutls_session_t SessionOf(MHD_Connection* connection) {
    const auto* info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION);
    return info == nullptr ? nullptr : static_cast<gnutls_session_t>(info->tls_session);
  }
  static bool HasTrustedCertificate(MHD_Connection* connection) {
    gnutls_session_t session = SessionOf(connection);
    std::string purpose = GNUTLS_KP_TLS_WWW_CLIENT;
    gnutls_typed_vdata_st demand{
        .type = GNUTLS_DT_KEY_PURPOSE_OID, .data = reinterpret_cast<unsigned char*>(purpose.data()), .size = 0};
    unsigned problems = 0;
    return session != nullptr && gnutls_certificate_verify_peers(session, &demand, 1, &problems) == 0 && problems == 0;
  }

  // The library does not start without a source of certificates, but each session gets `credentials_` in its place.
  static int NoCertificate(gnutls_session_t, const gnutls_datum_t*, int, const gnutls_pk_algorithm_t*, int,
                           gnutls_pcert_st**, unsigned*, gnutls_privkey_t*) {
    return -1;
  }

  static MHD_Result OnAccept(void* self, const sockaddr* raw, socklen_t size) {
    auto& impl = *static_cast<Impl*>(self);
    rpc::SocketAddress address{.size = std::min<socklen_t>(size, sizeof(sockaddr_storage))};
    std::memcpy(&address.storage, raw, address.size);
    const std::string host = base::ClientHost(address.ToString());
    const auto open = std::ranges::count_if(
        impl.exchanges_, [&](const auto& entry) { return base::ClientHost(entry.second.client) == host; });
    if (std::cmp_less(open, impl.options_.max_connections_per_host)) return MHD_YES;
    if (impl.options_.refused) impl.options_.refused("connections_of_one_host");
    return MHD_NO;
  }

  static void OnConnection(void* self, MHD_Connection* connection, void** context,
                           MHD_ConnectionNotificationCode code) {
    auto& impl = *static_cast<Impl*>(self);
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
      impl.Started(connection);
    } else {
      impl.exchanges_.erase(connection);
      impl.made_room_ = true;
    }
    impl.connections_ = impl.exchanges_.size();
    *context = nullptr;
  }
  void Started(MHD_Connection* connection) {
    if (credentials_ != nullptr) credentials_->UseFor(SessionOf(connection));
    if (options_.identity && options_.require_client_certificate) {
      if (gnutls_session_t session = SessionOf(connection); session != nullptr) {
        gnutls_certificate_server_set_request(session, GNUTLS_CERT_REQUIRE);
        gnutls_session_set_verify_cert(session, nullptr, 0);
      }
    }
    Exchange& started = exchanges_[connection];
    started.client = AddressOf(connection, getpeername);
    started.deadline = loop_.After(options_.connection_time, [this, connection] {
      if (options_.refused) options_.refused("timeout");
      // The library finds the connection ended and closes it.
      shutdown(DescriptorOf(connection), SHUT_RDWR);
      if (Resume(connection, exchanges_.at(connection))) RunAfter(base::Duration::zero());
    });
  }

  // The library decodes the target before OnRequest gets it. The result is that function's first `context`.
  static void* OnTarget(void* self, const char* target, MHD_Connection* connection) {
    static_cast<Impl*>(self)->exchanges_.at(connection).target = target == nullptr ? "" : target;
    return nullptr;
  }

  // The library calls this for the head, for each part of the body, at the end with size 0, and again after Resume.
  static MHD_Result OnRequest(void* self, MHD_Connection* connection, const char* path, const char* method,
                              const char* /*version*/, const char* data, std::size_t* size, void** context) {
    auto& impl = *static_cast<Impl*>(self);
    Exchange& exchange = impl.exchanges_.at(connection);
    if (std::exchange(*context, &exchange) == nullptr) return impl.CheckHead(connection, exchange, path);
    if (*size != 0) {
      exchange.is_too_large = exchange.is_too_large || exchange.body.size() + *size > exchange.max_body_bytes;
      if (!exchange.is_too_large) exchange.body.append(data, *size);
      *size = 0;
      return MHD_YES;
    }
    const bool was_asked = std::exchange(exchange.is_asked, true);
    if (!was_asked) impl.Ask(connection, exchange, {.method = method, .path = path, .body = std::move(exchange.body)});
    if (exchange.response) return Send(connection, *std::exchange(exchange.response, std::nullopt));
    if (was_asked) return MHD_NO;  // The time is up.
    exchange.is_suspended = true;
    MHD_suspend_connection(connection);
    return MHD_YES;
  }

  // Refuses a request at once if it announces too large a body. A body in chunks is refused at its end.
  MHD_Result CheckHead(MHD_Connection* connection, Exchange& exchange, std::string_view path) {
    exchange.max_body_bytes = options_.body_limit ? options_.body_limit(path) : options_.max_body_bytes;
    const char* const length = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Content-Length");
    const bool fits =
        length == nullptr || base::ParseNumber<std::uint64_t>(length).value_or(0) <= exchange.max_body_bytes;
    if (fits) return MHD_YES;
    DropRestOfBody(connection);
    return Send(connection, RefuseBody(exchange));
  }

  // Closing a socket with unread bytes resets the connection, and a client that is still sending would miss the answer.
  // So a second descriptor stays open until the client has closed its side.
  void DropRestOfBody(MHD_Connection* connection) {
    if (drains_.size() >= options_.max_connections_per_host) return;
    const int descriptor = fcntl(DescriptorOf(connection), F_DUPFD_CLOEXEC, 0);
    if (descriptor < 0) return;
    Drain& drain = drains_[descriptor];
    drain.socket = rpc::Socket(descriptor);
    drain.deadline = loop_.After(options_.connection_time, [this, descriptor] { drains_.erase(descriptor); });
    drain.watch = loop_.Watch(descriptor, [this, descriptor](base::IoReady) {
      constexpr std::size_t kDroppedAtOnce = 1UL << 20;
      const ssize_t dropped = recv(descriptor, nullptr, kDroppedAtOnce, MSG_DONTWAIT | MSG_TRUNC);
      if (dropped == 0 || (dropped < 0 && errno != EAGAIN && errno != EINTR)) drains_.erase(descriptor);
    });
    drain.watch->SetInterest(true, false);
  }

  base::HttpResponse RefuseBody(const Exchange& exchange) const {
    if (options_.refused) options_.refused("body_too_large");
    return {.status = 413,
            .headers = {{"Content-Type", "text/plain"}},
            .body = fmt::format("the body is too large: the limit is {} bytes\n", exchange.max_body_bytes)};
  }

  void Ask(MHD_Connection* connection, Exchange& exchange, base::HttpRequest request) {
    if (exchange.is_too_large) {
      exchange.response = RefuseBody(exchange);
      return;
    }
    MHD_get_connection_values_n(connection, MHD_HEADER_KIND, &Collect, &request.headers);
    MHD_get_connection_values_n(connection, MHD_GET_ARGUMENT_KIND, &Collect, &request.arguments);
    request.target = exchange.target;
    request.client = exchange.client;
    request.server = AddressOf(connection, getsockname);
    request.has_trusted_certificate = options_.identity && HasTrustedCertificate(connection);
    exchange.handling = handler_(request, [this, connection, &exchange](base::HttpResponse response) {
      exchange.response = std::move(response);
      if (Resume(connection, exchange)) RunAfter(base::Duration::zero());
    });
  }

  static MHD_Result Collect(void* values, MHD_ValueKind kind, const char* name, std::size_t name_size,
                            const char* value, std::size_t value_size) {
    std::string key(name, name_size);
    if (kind == MHD_HEADER_KIND) {
      for (char& c : key) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    }
    static_cast<std::map<std::string, std::string>*>(values)->emplace(std::move(key),
                                                                      std::string_view(value, value_size));
    return MHD_YES;
  }

  // Returns whether the connection was suspended.
  static bool Resume(MHD_Connection* connection, Exchange& exchange) {
    if (!std::exchange(exchange.is_suspended, false)) return false;
    MHD_resume_connection(connection);
    return true;
  }

  static MHD_Result Send(MHD_Connection* connection, base::HttpResponse answer) {
    MHD_Response* response =
        MHD_create_response_from_buffer(answer.body.size(), answer.body.data(), MHD_RESPMEM_MUST_COPY);
    if (response == nullptr) return MHD_NO;
    for (const auto& [name, value] : answer.headers) MHD_add_response_header(response, name.c_str(), value.c_str());
    MHD_add_response_header(response, "Connection", "close");
    const MHD_Result queued = MHD_queue_response(connection, answer.status, response);
    MHD_destroy_response(response);
    return queued;
  }

  const std::unique_ptr<HttpThread> thread_;  // null unless the identity has a signer
  base::IoLoop& loop_;
  HttpServerOptions options_;
  Handler handler_;
  std::string priorities_ = "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1:-AES-128-CBC:-AES-256-CBC";
  base::Endpoint address_;
  std::unique_ptr<DelegatingCredentials> credentials_;  // null unless the identity has a signer
  MHD_Daemon* daemon_ = nullptr;
  std::map<MHD_Connection*, Exchange> exchanges_;
  std::map<int, Drain> drains_;               // by descriptor
  std::atomic<std::size_t> connections_ = 0;  // counts the exchanges for another thread
  std::unique_ptr<base::IoWatch> watch_;
  base::Handle again_;
  bool made_room_ = false;  // After the limit was reached, the library looks at the listening socket in its next run.
};

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
HttpServer::~HttpServer() = default;

base::Result<std::unique_ptr<HttpServer>> HttpServer::Listen(base::IoLoop& loop, HttpServerOptions options,
                                                             Handler handler) {
  auto impl = std::make_unique<Impl>(loop, std::move(options), std::move(handler));
  GRAPEVINE_TRY(impl->Start());
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

base::Result<std::unique_ptr<HttpServer>> HttpServer::Adopt(base::IoLoop& loop, rpc::Socket listener,
                                                            HttpServerOptions options, Handler handler) {
  auto impl = std::make_unique<Impl>(loop, std::move(options), std::move(handler));
  GRAPEVINE_TRY(impl->Adopt(std::move(listener)));
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

const base::Endpoint& HttpServer::address() const { return impl_->address(); }
std::size_t HttpServer::connections() const { return impl_->connections(); }

}  // namespace grapevine::runtime
