// The operations endpoint: HTTP/1.1 over libmicrohttpd, without threads, on the event loop (Fabric's "operations
// service").
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/io_loop.h"
#include "base/result.h"
#include "base/transport.h"
#include "http/http_server.h"
#include "operations/operations_handler.h"
#include "rpc/tls.h"

namespace grapevine::runtime {

using namespace std::chrono_literals;  // NOLINT

// operations.tls.*. With TLS, /metrics, /logspec and the page are for clients with a certificate of `client_cas`
// only; with `require_client_certificate` nobody else passes the handshake.
struct OperationsTls {
  std::shared_ptr<const rpc::TlsIdentity> identity;
  std::vector<std::string> client_cas;  // PEM
  bool require_client_certificate = false;
};

struct OperationsLimits {
  unsigned max_connections = 256;             // further ones wait until one has gone
  base::Duration connection_time = 10s;       // the time from accepting to closing; each carries one request
  std::size_t max_body_bytes = 4096;          // the largest request body
  std::size_t connection_bytes = 32UL << 10;  // memory for one request's head, and for sending
  unsigned max_connections_per_host = 32;     // further ones are closed, so that probes from other hosts get through
};

struct OperationsOptions {
  base::Endpoint listen_address = "127.0.0.1:9443";  // port 0: any
  std::optional<OperationsTls> tls;                  // none: plaintext
  OperationsLimits limits;
  // Opens /logspec and the page to other hosts when there is no TLS, and lets any user change log levels. Otherwise
  // they are for this machine only.
  bool trust_all_hosts = false;
  // Gives OperationsSources::routes the requests of every method and host, because the routes check access themselves.
  bool has_guarded_routes = false;
};

// Belongs to `loop`'s executor. Nothing that a client sends or leaves out delays other events of the loop by more than
// one TLS handshake step or one answer. Destroying it closes everything at once.
class OperationsServer {
 public:
  // Listens from now on. `loop` and what `sources` refers to must outlive it. Errors: kInvalid (endpoint, certificate,
  // key, CAs), kUnavailable (address in use), kIo.
  static base::Result<std::unique_ptr<OperationsServer>> Listen(base::IoLoop& loop, OperationsOptions options,
                                                                OperationsSources sources);

  OperationsServer(const OperationsServer&) = delete;
  OperationsServer& operator=(const OperationsServer&) = delete;

  // host:port with the real port.
  const base::Endpoint& address() const { return server_->address(); }
  std::size_t connections() const { return server_->connections(); }

 private:
  OperationsServer(base::IoLoop& loop, OperationsOptions options, OperationsSources sources)
      : options_(std::move(options)), handler_(loop, std::move(sources)) {}
  base::Result<void> Start(base::IoLoop& loop);
  base::Handle AnswerWhenReady(const base::HttpRequest& request, HttpServer::Respond respond);
  base::HttpResponse Answer(const base::HttpRequest& request);

  OperationsOptions options_;
  OperationsHandler handler_;
  std::unique_ptr<HttpServer> server_;
};

}  // namespace grapevine::runtime
