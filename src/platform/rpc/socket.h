// Stream sockets, as far as this library needs them: non-blocking, closed by ownership.
#pragma once

#include <sys/socket.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/transport.h"

namespace grapevine::rpc {

// Owner of a descriptor.
class Socket {
 public:
  Socket() = default;
  explicit Socket(int descriptor) : descriptor_(descriptor) {}
  Socket(Socket&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  Socket& operator=(Socket&& other) noexcept;
  ~Socket() { Close(); }
  void Close();
  // Hands the descriptor over to the caller, which must close it.
  int Release() { return std::exchange(descriptor_, -1); }

  int descriptor() const { return descriptor_; }
  bool is_open() const { return descriptor_ >= 0; }

 private:
  int descriptor_ = -1;
};

struct SocketAddress {
  sockaddr_storage storage{};
  socklen_t size = 0;
  std::shared_ptr<const Socket> folder{};  // by way of which it is found; kept open

  // These return the address in the form that system calls take.
  const sockaddr* raw() const { return reinterpret_cast<const sockaddr*>(&storage); }
  sockaddr* raw() { return reinterpret_cast<sockaddr*>(&storage); }

  std::string ToString() const;  // host:port, IPv6 hosts in brackets; unix:/path
  std::uint16_t port() const;
};

struct HostPort {
  std::string host;  // without brackets
  std::string port;
};

// "host:port" or "[host]:port". Error kInvalid.
base::Result<HostPort> SplitEndpoint(const base::Endpoint& endpoint);
// A numeric host without asking anybody; error kNotFound when the host is a name.
base::Result<std::vector<SocketAddress>> ParseNumeric(const HostPort& endpoint);
// Asks the system's resolver and blocks. Error kUnavailable (try again) or kNotFound.
base::Result<std::vector<SocketAddress>> Resolve(const HostPort& endpoint);

// A listening socket. An empty host, 0.0.0.0 and [::] mean every interface, by IPv4 and IPv6. Errors: kInvalid,
// kUnavailable (in use), kIo.
base::Result<Socket> Listen(const base::Endpoint& endpoint);
// Begins to connect; the socket becomes writable when that is over. SOCK_DGRAM: it sends datagrams.
base::Result<Socket> StartConnect(const SocketAddress& address, int type = SOCK_STREAM);
// Outcome of StartConnect. Error kUnavailable.
base::Result<void> FinishConnect(const Socket& socket, const SocketAddress& address);
// Makes small writes on a connected socket leave at once.
void SetNoDelay(const Socket& socket);
// Turns TCP keepalive on, so that firewalls remember an idle connection, and ends a connection whose data or probes are
// not acknowledged within `timeout`. Does nothing on a unix socket.
void SetKeepalive(const Socket& socket, base::Duration timeout);
// Keeps little unsent data in the kernel, where an urgent message cannot overtake it. Data in flight is not limited.
void LimitUnsent(const Socket& socket);
SocketAddress LocalAddress(const Socket& socket);
SocketAddress RemoteAddress(const Socket& socket);

}  // namespace grapevine::rpc
