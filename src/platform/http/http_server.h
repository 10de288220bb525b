// A server of HTTP/1.1 over libmicrohttpd, on the event loop. If its TLS key is outside of the process, it serves its
// connections on a thread of its own instead; its callbacks run on the event loop in either case.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/http.h"
#include "base/io_loop.h"
#include "base/result.h"
#include "base/transport.h"
#include "rpc/socket.h"
#include "rpc/tls.h"

namespace grapevine::runtime {

struct HttpServerOptions {
  base::Endpoint listen_address;                               // port 0: any
  std::shared_ptr<const rpc::TlsIdentity> identity = nullptr;  // null: plaintext
  std::vector<std::string> client_authorities = {};            // PEM
  bool require_client_certificate = false;                     // clients without a trusted one fail the handshake
  unsigned max_connections = 64;                               // further ones wait until one has gone
  unsigned max_connections_per_host = 32;                      // further ones are closed
  base::Duration connection_time = std::chrono::seconds(10);   // each connection carries one request
  std::size_t max_body_bytes = 4096;                           // a larger request is answered with 413
  std::size_t connection_bytes = 32UL << 10;                   // memory for the head of a request, and for sending
  // This optional function is told why a request did not reach the handler: "timeout", "body_too_large" or
  // "connections_of_one_host".
  std::function<void(const std::string& reason)> refused = {};
  // If this is set, it replaces max_body_bytes with a limit for each path. It may run on another thread.
  std::function<std::size_t(std::string_view path)> body_limit = {};
};

// The server belongs to the loop's executor. Destroying it closes everything at once.
class HttpServer {
 public:
  using Respond = std::move_only_function<void(base::HttpResponse)>;
  // A handler responds once, within the call or later, but not after its handle has been destroyed.
  using Handler = std::function<base::Handle(const base::HttpRequest& request, Respond respond)>;

  // Listens from now on; `loop` must outlive it. Errors: kInvalid (endpoint), kUnavailable (address in use), kIo.
  static base::Result<std::unique_ptr<HttpServer>> Listen(base::IoLoop& loop, HttpServerOptions options,
                                                          Handler handler);
  // Serves a socket that listens already; the options' address does not count. Error: kIo.
  static base::Result<std::unique_ptr<HttpServer>> Adopt(base::IoLoop& loop, rpc::Socket listener,
                                                         HttpServerOptions options, Handler handler);
  ~HttpServer();

  // Returns host:port with the real port.
  const base::Endpoint& address() const;
  std::size_t connections() const;

 private:
  class Impl;
  explicit HttpServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace grapevine::runtime
