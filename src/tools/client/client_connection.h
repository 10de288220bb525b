// A command's connection to one peer or orderer.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "base/transport.h"
#include "base/workers.h"
#include "client/waiter.h"
#include "rpc/client.h"

namespace grapevine::tools {

struct DialSettings {
  std::string address;  // host:port, or another form of grpc_target.h
  // TLS is on if one of these two names the server's authorities.
  std::string root_file{};
  std::string root_pem{};
  // The client shows the certificate of these files, or else `identity`, or else none.
  std::string certificate_file{};
  std::string key_file{};
  std::shared_ptr<const rpc::TlsIdentity> identity{};
  std::string server_name{};    // empty: the host of the address
  base::Duration time_shift{};  // the server's certificate must have been valid this long ago
  base::Duration timeout = std::chrono::seconds(5);
  rpc::SessionLimits limits{};
  rpc::ProxyRules proxies{};
};

// Calls block while they run the waiter's loop.
class ClientConnection {
 public:
  // Reads the files and connects; a refusal is reported at once. `waiter` and `workers` must outlive the connection.
  static base::Result<std::unique_ptr<ClientConnection>> Dial(Waiter& waiter, base::Workers& workers,
                                                              const DialSettings& settings);

  // Fails only if the wait does; the server's errors are in the status.
  base::Result<base::UnaryResult> Call(const char* method, std::string request, base::Duration limit);

  const std::string& address() const { return address_; }
  // Returns the hash of the own TLS certificate; it is empty if there is none.
  const std::string& certificate_hash() const { return certificate_hash_; }
  base::Connection& connection() { return *connection_; }
  Waiter& waiter() { return waiter_; }

 private:
  ClientConnection(Waiter& waiter, std::string address) : waiter_(waiter), address_(std::move(address)) {}

  Waiter& waiter_;
  const std::string address_;
  std::string certificate_hash_;
  std::unique_ptr<rpc::GrpcTransport> transport_;
  std::unique_ptr<base::Connection> connection_;
};

}  // namespace grapevine::tools
