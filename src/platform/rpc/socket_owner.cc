#include "rpc/socket_owner.h"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <utility>

#include "base/ascii.h"
#include "rpc/socket.h"

namespace grapevine::rpc {

namespace {

template <typename Body>
struct NetlinkMessage {
  nlmsghdr header;
  Body body;
};

// Sets the address and the port in network byte order.
bool ReadSocketEnd(const base::Endpoint& endpoint, int family, std::uint32_t* address, std::uint16_t& port) {
  const auto parts = SplitEndpoint(endpoint);
  if (!parts) return false;
  port = htons(base::ParseNumber<std::uint16_t>(parts->port).value_or(0));
  return inet_pton(family, parts->host.c_str(), address) == 1;
}

std::optional<uid_t> FindOwnerInState(const base::Endpoint& client, const base::Endpoint& server, std::uint8_t state) {
  NetlinkMessage<inet_diag_req_v2> request{};
  request.header.nlmsg_len = sizeof(request);
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  // AF_INET also finds an IPv6 socket with a mapped address, as Java's are.
  const std::uint8_t family = client.starts_with('[') ? AF_INET6 : AF_INET;
  request.body.sdiag_family = family;
  request.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = request.body.id;
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  if (!ReadSocketEnd(client, family, id.idiag_src, id.idiag_sport)) return std::nullopt;
  if (!ReadSocketEnd(server, family, id.idiag_dst, id.idiag_dport)) return std::nullopt;

  const Socket kernel(socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG));
  if (!kernel.is_open() || send(kernel.descriptor(), &request, sizeof(request), 0) < 0) return std::nullopt;
  NetlinkMessage<inet_diag_msg> answer{};
  if (std::cmp_less(recv(kernel.descriptor(), &answer, sizeof(answer), 0), sizeof(answer))) return std::nullopt;
  // The kernel names root as the owner of a closed socket, and falls back on a listener at the client's port.
  if (answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY || answer.body.idiag_state != state) return std::nullopt;
  return answer.body.idiag_uid;
}

std::optional<uid_t> FindListenerOwner(const base::Endpoint& address) {
  return FindOwnerInState(address, "0.0.0.0:0", TCP_LISTEN);
}

bool IsThisUserOrRoot(std::optional<uid_t> user) { return user == geteuid() || user == uid_t{0}; }

bool FindsOwnListener() {
  const auto listener = Listen("127.0.0.1:0");
  return listener && FindListenerOwner(LocalAddress(*listener).ToString()) == geteuid();
}

}  // namespace

std::optional<uid_t> FindSocketOwner(const base::Endpoint& client, const base::Endpoint& server) {
  return FindOwnerInState(client, server, TCP_ESTABLISHED);
}

bool IsOwnerOrRoot(const base::Endpoint& client, const base::Endpoint& server) {
  return IsThisUserOrRoot(FindSocketOwner(client, server));
}

bool KnowsSocketOwners() {
  static const bool knows = FindsOwnListener();
  return knows;
}

bool IsOwnClient(const base::Endpoint& client, const base::Endpoint& server) {
  return !KnowsSocketOwners() || IsOwnerOrRoot(client, server);
}

bool IsOwnService(const base::Endpoint& address) {
  return !KnowsSocketOwners() || IsThisUserOrRoot(FindListenerOwner(address));
}

}  // namespace grapevine::rpc
