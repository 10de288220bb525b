// Checks each proposal before a peer's services get it. Other users of the machine must not install chaincodes, which
// run as the network's owner; being an administrator is not enough, because the CAs have well-known secrets.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "base/transport.h"
#include "dev/control/build_gate.h"

namespace grapevine::tools {

// An installation passes if it comes from a process of this user, or is signed by `administrator`; any other ends with
// PERMISSION_DENIED. The gate decides on other proposals. One executor. It and the gate must outlive the services.
class ProposalGuard final : public base::Server {
 public:
  // `administrator` is a serialised identity whose key only this user can read. `refused` gets a line for the terminal.
  ProposalGuard(std::unique_ptr<base::Server> server, BuildGate& gate, base::Bytes administrator,
                std::function<void(const std::string&)> refused)
      : server_(std::move(server)),
        gate_(gate),
        administrator_(std::move(administrator)),
        refused_(std::move(refused)) {}

  base::Handle ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler) override;
  base::Handle ServeUnary(std::string method, std::function<void(std::unique_ptr<base::UnaryCall>)> handler) override;
  const base::Endpoint& address() const override { return server_->address(); }

 private:
  class GatewayStream;

  base::Status Check(const base::Bytes& signed_proposal, const base::PeerInfo& client) const;

  const std::unique_ptr<base::Server> server_;
  BuildGate& gate_;
  const base::Bytes administrator_;
  const std::function<void(const std::string&)> refused_;
};

}  // namespace grapevine::tools
