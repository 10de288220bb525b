// Says who may use each gRPC method and HTTP route, and how large its request may be
// (docs/reference/access.md). Constant data and pure functions; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <span>
#include <string_view>

namespace grapevine::config {

enum class Listener : std::uint8_t {
  kPeer,
  kChaincodes,
  kAdminSocket,
  kOperations,
  kDevSocket,
  kDevPage,
  kOrderer,
  kOrdererAdmin,
  kExplorer,
  kDevAuthority
};

enum class Audience : std::uint8_t {
  kAnyone,
  // The handler checks a signature for these, because that needs an MSP or a channel.
  kKnownIdentities,  // of the peer's organisation, or of one in a joined channel
  kOwnOrganization,
  kOwnAdmins,
  kChannelPolicy,
  // The server checks these.
  kLaunchedChaincode,  // It has the certificate of its launch, if the peer has TLS.
  kOwnUser,            // The user of the process and root can open a Unix socket.
  kMonitoring,         // With TLS, it needs a client certificate.
  kOperators,          // As kMonitoring; without TLS, it must be on the peer's machine.
  kOwnPage,            // PageAccess accepts it.
  kOrdererAdmins,      // With client CAs, it needs a certificate of one; without, the port must be on loopback.
  kRegistered,         // The CA knows its secret, or has issued its certificate.
};

// Only peer.maxRecvMsgSize and the memory budget limit the request.
inline constexpr std::size_t kMessageLimit = std::numeric_limits<std::size_t>::max();

struct AccessRule {
  Listener listener;
  std::string_view path;  // A final * stands for any rest.
  Audience audience;
  std::size_t max_request_bytes;  // A stream's handler may lift this limit once it has authenticated the caller.
  std::string_view check = {};    // the ACL or policy that decides, or what else the handler checks
};

std::span<const AccessRule> AccessRules();
// Returns null if the listener must not serve the path.
const AccessRule* FindAccessRule(Listener listener, std::string_view path);
// Returns the size of the largest request that any of the listener's paths takes.
std::size_t LargestRequestOf(Listener listener);
// Returns the function for rpc::ServerOptions::request_limit.
std::function<std::optional<std::size_t>(std::string_view method)> RequestLimitsOf(Listener listener);

}  // namespace grapevine::config
