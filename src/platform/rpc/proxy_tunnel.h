// The way through an HTTP proxy: CONNECT and its answer (RFC 9110, 9.3.6).
#pragma once

#include <string>

#include "base/result.h"
#include "base/transport.h"
#include "rpc/proxy.h"
#include "rpc/socket.h"

namespace grapevine::rpc {

// What is said to a proxy for a way to `target`.
std::string TunnelRequest(const Proxy& proxy, const base::Endpoint& target);

// The proxy's answer, which comes in pieces.
class TunnelAnswer {
 public:
  // Reads what has come, and nothing behind the answer: that belongs to the server behind the proxy. True when the way
  // is open, false as long as more is to come. kUnavailable: the proxy refuses or has hung up.
  base::Result<bool> Read(const Socket& socket);

 private:
  std::string text_;
};

}  // namespace grapevine::rpc
