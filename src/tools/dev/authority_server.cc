#include "dev/authority_server.h"

#include <utility>

#include "base/access_table.h"

namespace grapevine::tools {
namespace {

constexpr unsigned kMaxAuthorityConnections = 256;           // Further ones wait.
constexpr std::size_t kMaxAuthorityHeadBytes = 256UL << 10;  // A token has the certificate with all its attributes.
constexpr base::Duration kAuthorityRequestTimeout = std::chrono::seconds(60);

}  // namespace

base::Result<std::unique_ptr<AuthorityServer>> AuthorityServer::Listen(base::IoLoop& loop, const std::string& host,
                                                                       std::uint16_t port, Owner owner) {
  GRAPEVINE_ASSIGN(auto&& socket, rpc::Listen(fmt::format("{}:{}", host, port)));
  std::unique_ptr<AuthorityServer> server(new AuthorityServer(loop, std::move(owner)));
  server->Add(std::move(socket));
  // Node.js 18 tries only the first address of localhost, which may be this one. A machine need not have it.
  if (auto second = rpc::Listen(fmt::format("[::1]:{}", port))) server->Add(std::move(*second));
  return server;
}

void AuthorityServer::Add(rpc::Socket socket) {
  Listener& listener = listeners_.emplace_back(Listener{.socket = std::move(socket)});
  listener.watch = loop_.Watch(listener.socket.descriptor(), [this, &listener](base::IoReady) {
    if (const auto started = Start(listener); !started) owner_.report("does not start: " + started.error().message);
  });
  listener.watch->SetInterest(true, false);
}

base::Result<void> AuthorityServer::Start(Listener& listener) {
  rpc::Socket socket = std::move(listener.socket);
  listener.watch.reset();
  GRAPEVINE_ASSIGN(auto&& identity, owner_.tls_identity());
  const std::size_t largest = base::LargestRequestOf(base::Listener::kDevAuthority);
  const auto refused = [this, largest](const std::string& reason) {
    if (reason != "body_too_large") return;
    owner_.report(fmt::format("refused a request of more than {} bytes", largest));
  };
  auto server =
      runtime::HttpServer::Adopt(loop_, std::move(socket),
                                 {.listen_address = {},
                                  .identity = std::move(identity),
                                  .max_connections = kMaxAuthorityConnections,
                                  .max_connections_per_host = kMaxAuthorityConnections,
                                  .connection_time = kAuthorityRequestTimeout,
                                  .max_body_bytes = largest,
                                  .connection_bytes = kMaxAuthorityHeadBytes,
                                  .refused = refused},
                                 [this](const base::HttpRequest& request, runtime::HttpServer::Respond respond) {
                                   respond(owner_.answer(request));
                                   return base::Handle();
                                 });
  if (!server) return std::unexpected(server.error());
  listener.server = std::move(*server);
  return {};
}

}  // namespace grapevine::tools
