// A peer as the `grapevine` program runs it for `node start`, `dev` and `demo`: a runtime::RealPeer together with the
// admin socket and the operations endpoint that its configuration names.
#pragma once

#include <functional>
#include <memory>

#include "admin/admin_service.h"
#include "admin/stalled_siblings.h"
#include "runtime/operations_peer.h"
#include "runtime/real_peer.h"

namespace grapevine::tools {

// Call Open, then Listen, then peer().Start(). It owns the peer and both services, so destroying it closes their ports
// and stops the peer. Use it only on the executor of the host's loop. Errors name the key, file or address.
class HostedPeer {
 public:
  struct Services {
    runtime::LogOutput& log;  // The operations endpoint shows and changes its levels. It must outlive the peer.
    runtime::ProgramVersion program{};
    // This optional callback adds to what the operations endpoint serves. It runs each time the endpoint starts
    // listening.
    std::function<void(runtime::OperationsOptions&, runtime::OperationsSources&)> extend{};
    // The admin socket moves here if the file system refuses the configured one. If the path is empty, MoveAdminSocket
    // chooses one.
    std::string fallback_socket{};
  };

  // Opens the peer as runtime::RealPeer::Open does. The caller then calls Listen, and starts the peer.
  static base::Result<std::unique_ptr<HostedPeer>> Open(runtime::PeerHost host, runtime::RealPeerOptions options,
                                                        Services services);

  runtime::RealPeer& peer() const { return *peer_; }
  // These return null while the service is not listening, or if the configuration has no address for it.
  AdminService* admin() const { return admin_.get(); }
  const runtime::OperationsServer* operations() const { return operations_.get(); }

  // Opens the admin socket and the operations endpoint, as far as they are configured.
  base::Result<void> Listen();
  // Closes both services. They read the ledgers, so call this before the ledgers are closed.
  void StopListening();
  // Restarts the operations endpoint if these certificates are new, or if its last attempt to listen has failed.
  base::Result<void> RenewOperations(const runtime::TlsMaterial& tls);

 private:
  HostedPeer(base::IoLoop& loop, Services services, runtime::TlsMaterial operations_tls);
  base::Result<void> ListenForAdmin(const std::string& socket);
  base::Result<void> ListenForOperations();

  base::IoLoop& loop_;
  const Services services_;
  runtime::TlsMaterial operations_tls_;
  std::unique_ptr<runtime::RealPeer> peer_;
  std::unique_ptr<StalledSiblings> stalled_;
  base::Handle moved_socket_;  // removes the folder of a socket that has moved
  std::unique_ptr<AdminService> admin_;
  std::unique_ptr<runtime::OperationsServer> operations_;
};

}  // namespace grapevine::tools
