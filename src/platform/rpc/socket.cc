#include "rpc/socket.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <memory>
#include <optional>

#include "base/ascii.h"
#include "rpc/listen_address.h"

namespace grapevine::rpc {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr int kBacklog = 65535;  // the system lowers it to its own limit (net.core.somaxconn)

Result<std::vector<SocketAddress>> LookUp(const HostPort& endpoint, int flags) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags | AI_NUMERICSERV;
  addrinfo* list = nullptr;
  const char* const host = endpoint.host.empty() ? nullptr : endpoint.host.c_str();
  const int result = getaddrinfo(host, endpoint.port.c_str(), &hints, &list);
  if (result != 0) {
    const bool again = result == EAI_AGAIN || result == EAI_MEMORY || result == EAI_SYSTEM;
    return Fail(again ? ErrorCode::kUnavailable : ErrorCode::kNotFound, "cannot resolve host '{}': {}", endpoint.host,
                gai_strerror(result));
  }
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(list, &freeaddrinfo);
  std::vector<SocketAddress> addresses;
  for (const addrinfo* entry = list; entry != nullptr; entry = entry->ai_next) {
    SocketAddress address;
    std::memcpy(&address.storage, entry->ai_addr, entry->ai_addrlen);
    address.size = entry->ai_addrlen;
    addresses.push_back(address);
  }
  return addresses;
}

// The IPv4 address that an IPv6 socket shows as ::ffff:10.0.0.1.
std::optional<SocketAddress> Unmapped(const SocketAddress& address) {
  const auto& six = reinterpret_cast<const sockaddr_in6&>(address.storage);
  if (six.sin6_family != AF_INET6 || !IN6_IS_ADDR_V4MAPPED(&six.sin6_addr)) return std::nullopt;
  SocketAddress unmapped;
  auto& four = reinterpret_cast<sockaddr_in&>(unmapped.storage);
  four.sin_family = AF_INET;
  four.sin_port = six.sin6_port;
  std::memcpy(&four.sin_addr, six.sin6_addr.s6_addr + 12, sizeof(four.sin_addr));
  unmapped.size = sizeof(four);
  return unmapped;
}

// Every interface, by IPv4 and IPv6 alike.
SocketAddress AnyAddress(std::uint16_t port) {
  SocketAddress address;
  auto& any = reinterpret_cast<sockaddr_in6&>(address.storage);
  any.sin6_family = AF_INET6;
  any.sin6_port = htons(port);
  address.size = sizeof(any);
  return address;
}

bool IsAnyAddress(const SocketAddress& address) {
  if (address.storage.ss_family == AF_INET) {
    return reinterpret_cast<const sockaddr_in&>(address.storage).sin_addr.s_addr == htonl(INADDR_ANY);
  }
  return IN6_IS_ADDR_UNSPECIFIED(&reinterpret_cast<const sockaddr_in6&>(address.storage).sin6_addr);
}

Result<Socket> ListenAt(const SocketAddress& address, const base::Endpoint& endpoint) {
  Socket socket(::socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket.is_open()) return Fail(ErrorCode::kIo, "listen on '{}': {}", endpoint, std::strerror(errno));
  const int on = 1;
  const int off = 0;
  setsockopt(socket.descriptor(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  if (address.storage.ss_family == AF_INET6) {
    setsockopt(socket.descriptor(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
  }
  if (bind(socket.descriptor(), address.raw(), address.size) != 0 || listen(socket.descriptor(), kBacklog) != 0) {
    if (errno == EADDRINUSE) {
      return Fail(ErrorCode::kUnavailable, "listen address '{}' is in use by another program", endpoint);
    }
    return Fail(ErrorCode::kIo, "listen on '{}': {}", endpoint, std::strerror(errno));
  }
  return socket;
}

}  // namespace

Socket& Socket::operator=(Socket&& other) noexcept {
  if (this != &other) {
    Close();
    descriptor_ = std::exchange(other.descriptor_, -1);
  }
  return *this;
}

void Socket::Close() {
  if (descriptor_ >= 0) close(std::exchange(descriptor_, -1));
}

std::string SocketAddress::ToString() const {
  if (storage.ss_family == AF_UNIX)
    return "unix:" + std::string(reinterpret_cast<const sockaddr_un&>(storage).sun_path);
  if (const auto mapped = Unmapped(*this)) return mapped->ToString();
  char host[NI_MAXHOST] = "";
  char service[NI_MAXSERV] = "";
  if (getnameinfo(raw(), size, host, sizeof(host), service, sizeof(service), NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
    return "unknown";
  }
  return storage.ss_family == AF_INET6 ? fmt::format("[{}]:{}", host, service) : fmt::format("{}:{}", host, service);
}

std::uint16_t SocketAddress::port() const {
  if (storage.ss_family == AF_INET6) return ntohs(reinterpret_cast<const sockaddr_in6&>(storage).sin6_port);
  return ntohs(reinterpret_cast<const sockaddr_in&>(storage).sin_port);
}

Result<HostPort> SplitEndpoint(const base::Endpoint& endpoint) {
  const auto colon = endpoint.rfind(':');
  const auto malformed = [&] { return Fail(ErrorCode::kInvalid, "'{}' is not an endpoint (host:port)", endpoint); };
  if (colon == std::string::npos) return malformed();
  HostPort parts{.host = endpoint.substr(0, colon), .port = endpoint.substr(colon + 1)};
  if (!base::ParseNumber<std::uint16_t>(parts.port)) return malformed();
  if (parts.host.starts_with('[')) {
    if (!parts.host.ends_with(']')) return malformed();
    parts.host = parts.host.substr(1, parts.host.size() - 2);
  } else if (parts.host.find(':') != std::string::npos) {
    return malformed();
  }
  return parts;
}

Result<std::vector<SocketAddress>> ParseNumeric(const HostPort& endpoint) { return LookUp(endpoint, AI_NUMERICHOST); }

// AI_ADDRCONFIG would leave out ::1 where that is the only IPv6 address of the machine.
Result<std::vector<SocketAddress>> Resolve(const HostPort& endpoint) { return LookUp(endpoint, 0); }

Result<Socket> Listen(const base::Endpoint& endpoint) {
  GRAPEVINE_ASSIGN(const auto& parts, SplitEndpoint(endpoint));
  const auto addresses = LookUp(parts, AI_PASSIVE);
  if (!addresses) return Wrap(addresses.error(), "listen address '{}'", endpoint);
  const SocketAddress address = ChooseListenAddress(*addresses);
  // 0.0.0.0 includes IPv6, as in Go. A system without IPv6 has no such socket.
  if (IsAnyAddress(address)) {
    auto socket = ListenAt(AnyAddress(address.port()), endpoint);
    if (socket || socket.error().code == ErrorCode::kUnavailable) return socket;
  }
  return ListenAt(address, endpoint);
}

Result<Socket> StartConnect(const SocketAddress& address, int type) {
  Socket socket(::socket(address.storage.ss_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket.is_open()) return Fail(ErrorCode::kUnavailable, "no socket: {}", std::strerror(errno));
  if (connect(socket.descriptor(), address.raw(), address.size) != 0 && errno != EINPROGRESS) {
    return Fail(ErrorCode::kUnavailable, "connect to {}: {}", address.ToString(), std::strerror(errno));
  }
  return socket;
}

Result<void> FinishConnect(const Socket& socket, const SocketAddress& address) {
  int error = 0;
  socklen_t size = sizeof(error);
  getsockopt(socket.descriptor(), SOL_SOCKET, SO_ERROR, &error, &size);
  if (error == 0) return {};
  return Fail(ErrorCode::kUnavailable, "connect to {}: {}", address.ToString(), std::strerror(error));
}

void SetNoDelay(const Socket& socket) {
  const int on = 1;
  setsockopt(socket.descriptor(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
}

void SetKeepalive(const Socket& socket, base::Duration timeout) {
  constexpr int kOn = 1;
  constexpr int kProbeSeconds = 15;  // Go's default, and so Fabric's
  // A shorter timeout would end a far connection after a few lost packets.
  constexpr base::Duration kShortestTimeout = std::chrono::seconds(10);
  constexpr base::Duration kLongestTimeout = std::chrono::days(1);
  const auto milliseconds =
      static_cast<int>(std::clamp(timeout, kShortestTimeout, kLongestTimeout) / std::chrono::milliseconds(1));
  setsockopt(socket.descriptor(), IPPROTO_TCP, TCP_KEEPIDLE, &kProbeSeconds, sizeof(kProbeSeconds));
  setsockopt(socket.descriptor(), IPPROTO_TCP, TCP_KEEPINTVL, &kProbeSeconds, sizeof(kProbeSeconds));
  setsockopt(socket.descriptor(), IPPROTO_TCP, TCP_USER_TIMEOUT, &milliseconds, sizeof(milliseconds));
  setsockopt(socket.descriptor(), SOL_SOCKET, SO_KEEPALIVE, &kOn, sizeof(kOn));
}

void LimitUnsent(const Socket& socket) {
  constexpr int kMaxUnsentBytes = 64 << 10;
  setsockopt(socket.descriptor(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kMaxUnsentBytes, sizeof(kMaxUnsentBytes));
}

SocketAddress LocalAddress(const Socket& socket) {
  SocketAddress address;
  address.size = sizeof(address.storage);
  getsockname(socket.descriptor(), address.raw(), &address.size);
  return address;
}

SocketAddress RemoteAddress(const Socket& socket) {
  SocketAddress address;
  address.size = sizeof(address.storage);
  getpeername(socket.descriptor(), address.raw(), &address.size);
  return address;
}

}  // namespace grapevine::rpc
