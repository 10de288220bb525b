#include "admin/hosted_peer.h"

#include <string>
#include <utility>
#include <vector>

#include "admin/moved_socket.h"

namespace grapevine::tools {

using base::Result;

namespace {

// Returns all certificates and keys that the operations endpoint uses, to detect whether any was renewed.
std::vector<std::string> PemsOf(const runtime::TlsMaterial& tls) {
  std::vector<std::string> pems = tls.client_authorities;
  if (tls.server != nullptr) pems.insert(pems.end(), {tls.server->ChainPem(), tls.server->KeyPem()});
  return pems;
}

}  // namespace

HostedPeer::HostedPeer(base::IoLoop& loop, Services services, runtime::TlsMaterial operations_tls)
    : loop_(loop), services_(std::move(services)), operations_tls_(std::move(operations_tls)) {}

Result<std::unique_ptr<HostedPeer>> HostedPeer::Open(runtime::PeerHost host, runtime::RealPeerOptions options,
                                                     Services services) {
  std::unique_ptr<HostedPeer> hosted(new HostedPeer(host.loop, std::move(services), options.files.operations_tls));
  GRAPEVINE_ASSIGN(hosted->peer_, runtime::RealPeer::Open(host, std::move(options)));
  hosted->stalled_ = std::make_unique<StalledSiblings>(host.loop, *hosted->peer_,
                                                       base::Logger(&hosted->services_.log, "gossip.service"));
  return hosted;
}

void HostedPeer::StopListening() {
  operations_.reset();
  admin_.reset();
  moved_socket_.Reset();
}

Result<void> HostedPeer::Listen() {
  if (const std::string& socket = peer_->configuration().admin_socket; !socket.empty()) {
    GRAPEVINE_TRY(ListenForAdmin(socket));
  }
  return ListenForOperations();
}

Result<void> HostedPeer::ListenForAdmin(const std::string& socket) {
  RemoveSocketLeftovers(socket);
  auto admin = AdminService::Listen(loop_, *peer_, socket, services_.program.version);
  if (!admin && admin.error().code == base::ErrorCode::kIo) {
    std::string fallback = services_.fallback_socket;
    if (fallback.empty()) {
      auto moved = MoveAdminSocket(socket);
      if (!moved) return base::Wrap(moved.error(), "{}; set that key to another place", admin.error().message);
      fallback = moved->path;
      moved_socket_ = std::move(moved->removal);
      base::Logger(&services_.log, "nodeCmd")
          .Info("{}; commands find it at '{}' instead", admin.error().message, fallback);
    }
    admin = AdminService::Listen(loop_, *peer_, fallback, services_.program.version);
  }
  if (!admin) return std::unexpected(admin.error());
  admin_ = std::move(*admin);
  admin_->ShowStalled(*stalled_);
  return {};
}

Result<void> HostedPeer::ListenForOperations() {
  const config::OperationsConfig& config = peer_->configuration().operations;
  if (config.listen_address.empty()) return {};
  runtime::OperationsSources sources = runtime::ShowPeer(loop_, *peer_, services_.log, services_.program);
  runtime::OperationsOptions options = runtime::OperationsOptionsOf(config, operations_tls_);
  if (services_.extend) services_.extend(options, sources);
  GRAPEVINE_ASSIGN(operations_, runtime::OperationsServer::Listen(loop_, std::move(options), std::move(sources)));
  return {};
}

// The endpoint reads its certificate only when it begins to listen.
Result<void> HostedPeer::RenewOperations(const runtime::TlsMaterial& tls) {
  const bool is_renewed = PemsOf(tls) != PemsOf(std::exchange(operations_tls_, tls));
  if (!is_renewed && operations_ != nullptr) return {};
  operations_.reset();
  return ListenForOperations();
}

}  // namespace grapevine::tools
