// Keeps other users of the machine from installing chaincodes, which are built and run as the network's owner. Being an
// administrator is not enough, because the CAs have well-known secrets.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "base/transport.h"

namespace grapevine::app {

// Stands between a peer's server and its services. An installation passes if it comes from a process of this user, or
// is signed by `administrator`; any other ends with PERMISSION_DENIED. One executor. It must outlive the services.
class InstallGuard final : public base::Server {
 public:
  // `administrator` is a serialised identity whose key only this user can read. `refused` gets a line for the terminal.
  InstallGuard(std::unique_ptr<base::Server> server, base::Bytes administrator,
               std::function<void(const std::string&)> refused)
      : server_(std::move(server)), administrator_(std::move(administrator)), refused_(std::move(refused)) {}

  base::Handle ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler) override;
  base::Handle ServeUnary(std::string method, std::function<void(std::unique_ptr<base::UnaryCall>)> handler) override;
  const base::Endpoint& address() const override { return server_->address(); }

 private:
  class GatewayStream;

  base::Status Check(const base::Bytes& signed_proposal, const base::PeerInfo& client) const;

  const std::unique_ptr<base::Server> server_;
  const base::Bytes administrator_;
  const std::function<void(const std::string&)> refused_;
};

}  // namespace grapevine::app
