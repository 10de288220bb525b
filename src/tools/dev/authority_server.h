// The port of a development network's certificate authority.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "http/http_server.h"

namespace grapevine::tools {

// The port listens from the start, but TLS and HTTP are set up when the first client comes: most networks never have
// one, and should not start later for it. The server belongs to the loop's executor.
class AuthorityServer {
 public:
  struct Owner {
    // Returns null for plain HTTP.
    std::function<base::Result<std::shared_ptr<const rpc::TlsIdentity>>()> tls_identity;
    std::function<base::HttpResponse(const base::HttpRequest&)> answer;
    std::function<void(const std::string&)> report;  // is told why a client got no answer
  };

  // `loop` must outlive the server. Errors: kUnavailable (the port is taken), kIo.
  static base::Result<std::unique_ptr<AuthorityServer>> Listen(base::IoLoop& loop, const std::string& host,
                                                               std::uint16_t port, Owner owner);

 private:
  struct Listener {
    rpc::Socket socket;
    std::unique_ptr<base::IoWatch> watch = {};  // waits for the first client
    std::unique_ptr<runtime::HttpServer> server = {};
  };

  AuthorityServer(base::IoLoop& loop, Owner owner) : loop_(loop), owner_(std::move(owner)) {}
  void Add(rpc::Socket socket);
  base::Result<void> Start(Listener& listener);

  base::IoLoop& loop_;
  const Owner owner_;
  std::list<Listener> listeners_;
};

}  // namespace grapevine::tools
