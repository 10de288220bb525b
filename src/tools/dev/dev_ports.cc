#include "dev/dev_ports.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>
#include <utility>

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Linux chooses this port or a higher one for a program that asks for any free port, unless configured otherwise.
constexpr std::uint16_t kFirstEphemeralPort = 32768;

enum class PortKind : std::uint8_t { kRequired, kAuthority, kAuxiliary };

struct PortUse {
  std::uint16_t* port;
  PortKind kind;
  std::string user;  // differs from that of every other port
};

// The order is that of `--port FIRST`.
std::vector<PortUse> PortsOf(DevPlan& plan) {
  std::vector<PortUse> uses = {{&plan.orderers.front().port, PortKind::kRequired, plan.orderer().name}};
  for (DevNode& peer : plan.peers) {
    uses.push_back({&peer.port, PortKind::kRequired, peer.name});
    uses.push_back({&peer.chaincode_port, PortKind::kAuxiliary, "the chaincodes' port of " + peer.name});
    uses.push_back({&peer.operations_port, PortKind::kAuxiliary, "the page of " + peer.name});
  }
  uses.push_back({&plan.orderer_admin_port, PortKind::kAuxiliary, "the orderer's admin port"});
  for (DevOrganization& organization : plan.organizations) {
    if (!organization.ca) continue;
    uses.push_back({&organization.ca->port, PortKind::kAuthority, "the CA of " + organization.msp_id});
  }
  return uses;
}

}  // namespace

Result<void> AssignPorts(std::uint16_t first, DevPlan& plan) {
  std::size_t next = first;
  for (const PortUse& use : PortsOf(plan)) {
    *use.port = static_cast<std::uint16_t>(first == 0 || use.kind == PortKind::kAuthority ? 0 : next++);
  }
  if (next <= std::size_t{std::numeric_limits<std::uint16_t>::max()} + 1) return {};
  return Fail(ErrorCode::kInvalid, "--port {}: the network needs {} ports from there on; name a lower one", first,
              next - first);
}

void KeepPorts(const DevPlan& earlier, bool replaces, DevPlan& plan) {
  const std::uint16_t usual_orderer_port = plan.orderer().port;
  DevPlan copy = earlier;
  const std::vector<PortUse> had = PortsOf(copy);
  for (const PortUse& use : PortsOf(plan)) {
    const auto same = std::ranges::find(had, use.user, &PortUse::user);
    if (same != had.end() && (*use.port == 0 || (replaces && use.kind != PortKind::kAuthority)))
      *use.port = *same->port;
    // A network that --port has moved must leave the usual ports of CAs to the network that has the usual orderer.
    if (replaces && use.kind == PortKind::kAuthority && earlier.orderer().port != usual_orderer_port) {
      *use.port = same != had.end() ? *same->port : std::uint16_t{0};
    }
  }
}

Result<std::unique_ptr<PortReservation>> PortReservation::Make(DevPlan& plan) {
  auto reservation = std::make_unique<PortReservation>();
  reservation->is_exposed_ = plan.is_exposed();
  std::vector<PortUse> uses;
  for (const PortKind kind : {PortKind::kRequired, PortKind::kAuthority, PortKind::kAuxiliary}) {
    for (PortUse& use : PortsOf(plan)) {
      if (use.kind == kind) uses.push_back(std::move(use));
    }
  }
  std::vector<std::pair<const PortUse*, std::string>> open;  // with the reason, if the developer should know it
  for (const PortUse& use : uses) {
    if (*use.port == 0 || reservation->reserved_.contains(*use.port)) {
      open.emplace_back(&use, "");
    } else if (const auto reserved = reservation->Reserve(*use.port); !reserved) {
      if (use.kind != PortKind::kRequired) {
        open.emplace_back(&use, reserved.error().message);
        continue;
      }
      return Fail(reserved.error().code,
                  "{}: stop the network or program that has it, or take other ports with --port FIRST, or any free "
                  "ones with --port 0",
                  reserved.error().message);
    }
  }
  for (const auto& [use, reason] : open) {
    *use->port = 0;
    GRAPEVINE_TRY(reservation->Reserve(*use->port));
    if (!reason.empty())
      reservation->warnings_.push_back(fmt::format("{}, so {} is at {}", reason, use->user, *use->port));
  }
  return reservation;
}

// A socket that is bound with SO_REUSEADDR and does not listen lets a server have its port, but nobody by chance.
Result<void> PortReservation::Reserve(std::uint16_t& port) {
  const int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (descriptor < 0) return Fail(ErrorCode::kIo, "no socket can be opened: {}", std::strerror(errno));
  sockets_.push_back(descriptor);
  const int on = 1;
  setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(is_exposed_ ? INADDR_ANY : INADDR_LOOPBACK);
  address.sin_port = htons(port);
  socklen_t size = sizeof address;
  if (bind(descriptor, reinterpret_cast<sockaddr*>(&address), size) != 0) {
    const int error = errno;
    return Fail(ErrorCode::kUnavailable, "port {} {}", port,
                error == EADDRINUSE ? "is taken" : fmt::format("cannot be had ({})", std::strerror(error)));
  }
  getsockname(descriptor, reinterpret_cast<sockaddr*>(&address), &size);
  port = ntohs(address.sin_port);
  reserved_.insert(port);
  // A continued chain needs the same ports. A socket that is connected to itself stays in TIME_WAIT for a minute after
  // the process has ended or was killed, and Linux does not choose its port for another program in that time. If the
  // connection fails, only that protection is lost.
  if (port >= kFirstEphemeralPort) (void)connect(descriptor, reinterpret_cast<sockaddr*>(&address), size);
  return {};
}

PortReservation::~PortReservation() {
  for (const int descriptor : sockets_) close(descriptor);
}

}  // namespace grapevine::tools
