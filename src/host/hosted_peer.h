// A peer as this program runs it, for `node start`, `dev` and `demo`: with the admin socket and the operations endpoint
// that its configuration names.
#pragma once

#include <functional>
#include <memory>

#include "host/admin_service.h"
#include "runtime/operations/operations_peer.h"
#include "runtime/peer.h"

namespace grapevine::app {

// One executor, the loop's. Destroying it closes its ports and stops the peer. Errors name the key, file or address.
class HostedPeer {
 public:
  struct Services {
    runtime::LogOutput& log;  // the operations endpoint shows and changes its levels; it must outlive the peer
    runtime::ProgramVersion program{};
    // Optional: adds to what the operations endpoint shows, each time that it begins to listen.
    std::function<void(runtime::OperationsSources&)> extend{};
    // The admin socket moves here if the file system refuses the configured one. If the path is empty, MoveAdminSocket
    // chooses one.
    std::string fallback_socket{};
  };

  // Opens the peer as runtime::Peer::Open does. The caller then calls Listen, and starts the peer.
  static base::Result<std::unique_ptr<HostedPeer>> Open(runtime::PeerHost host, runtime::PeerOptions options,
                                                        Services services);

  runtime::Peer& peer() const { return *peer_; }
  // Both are null while it does not listen, and if the configuration has no address for them.
  AdminService* admin() const { return admin_.get(); }
  const runtime::OperationsServer* operations() const { return operations_.get(); }

  base::Result<void> Listen();
  // Both services read the ledgers, so they must not listen while those are closed.
  void StopListening();
  // Lets the operations endpoint listen again if these certificates are new, or if its last attempt has failed.
  base::Result<void> RenewOperations(const runtime::TlsMaterial& tls);

 private:
  HostedPeer(base::IoLoop& loop, Services services, runtime::TlsMaterial operations_tls);
  base::Result<void> ListenForAdmin(const std::string& socket);
  base::Result<void> ListenForOperations();

  base::IoLoop& loop_;
  const Services services_;
  runtime::TlsMaterial operations_tls_;
  std::unique_ptr<runtime::Peer> peer_;
  base::Handle moved_socket_;  // removes the folder of a socket that has moved
  std::unique_ptr<AdminService> admin_;
  std::unique_ptr<runtime::OperationsServer> operations_;
};

}  // namespace grapevine::app
