#include "app/dev/dev_plan.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>
#include <nlohmann/json.hpp>

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr int kPlanFormat = 1;

std::vector<std::uint16_t*> PortsOf(DevPlan& plan) {
  std::vector<std::uint16_t*> ports = {&plan.orderer_port};
  for (DevOrganization& organization : plan.organizations) {
    ports.insert(ports.end(), {&organization.peer_port, &organization.chaincode_port, &organization.operations_port});
  }
  ports.push_back(&plan.orderer_admin_port);
  return ports;
}

// Fabric's test network has peers at 7051, 9051 and 11051. Further ones follow the third.
void AssignTestNetworkPorts(DevPlan& plan) {
  constexpr std::size_t kWideSteps = 2;
  plan.orderer_port = 7050;
  plan.orderer_admin_port = 7053;
  for (std::size_t i = 0; i < plan.organizations.size(); ++i) {
    const std::size_t wide = std::min(i, kWideSteps);
    DevOrganization& organization = plan.organizations[i];
    organization.peer_port = static_cast<std::uint16_t>(7051 + 2000 * wide + 10 * (i - wide));
    organization.chaincode_port = organization.peer_port + 1;
    organization.operations_port = static_cast<std::uint16_t>(9444 + i);
  }
}

}  // namespace

Result<void> AssignPorts(std::optional<std::uint16_t> first, DevPlan& plan) {
  if (!first) {
    AssignTestNetworkPorts(plan);
    return {};
  }
  const std::vector<std::uint16_t*> ports = PortsOf(plan);
  if (*first + ports.size() - 1 > std::numeric_limits<std::uint16_t>::max()) {
    return Fail(ErrorCode::kInvalid, "--port {}: the network needs {} ports from there on; name a lower one", *first,
                ports.size());
  }
  std::uint16_t next = *first;
  for (std::uint16_t* port : ports) *port = *first == 0 ? 0 : next++;
  return {};
}

Result<std::unique_ptr<PortReservation>> PortReservation::Make(DevPlan& plan) {
  std::unique_ptr<PortReservation> reservation(new PortReservation);
  for (std::uint16_t* port : PortsOf(plan)) {
    if (auto reserved = reservation->Reserve(*port); !reserved) return std::unexpected(reserved.error());
  }
  return reservation;
}

// A socket that is bound with SO_REUSEADDR and does not listen lets a server have its port, but nobody by chance.
Result<void> PortReservation::Reserve(std::uint16_t& port) {
  const int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return Fail(ErrorCode::kIo, "no socket can be opened: {}", std::strerror(errno));
  sockets_.push_back(descriptor);
  const int on = 1;
  setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  socklen_t size = sizeof address;
  if (bind(descriptor, reinterpret_cast<sockaddr*>(&address), size) != 0) {
    const int error = errno;
    return Fail(ErrorCode::kUnavailable,
                "port {} {}: stop the network or program that has it, or take other ports with --port FIRST, or any "
                "free ones with --port 0",
                port, error == EADDRINUSE ? "is taken" : fmt::format("cannot be had ({})", std::strerror(error)));
  }
  getsockname(descriptor, reinterpret_cast<sockaddr*>(&address), &size);
  port = ntohs(address.sin_port);
  return {};
}

PortReservation::~PortReservation() {
  for (const int descriptor : sockets_) close(descriptor);
}

std::string PlanText(const DevPlan& plan) {
  nlohmann::json text = {{"format", kPlanFormat},
                         {"channel", plan.channel},
                         {"ordererPort", plan.orderer_port},
                         {"ordererAdminPort", plan.orderer_admin_port},
                         {"couchdb", plan.has_couchdb_rules},
                         {"snapshot", plan.snapshot_hash}};
  for (const DevOrganization& organization : plan.organizations) {
    text["organizations"].push_back({{"mspId", organization.msp_id},
                                     {"peerPort", organization.peer_port},
                                     {"chaincodePort", organization.chaincode_port},
                                     {"operationsPort", organization.operations_port}});
  }
  return text.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

std::optional<DevPlan> ParsePlan(const std::string& text) {
  try {
    const auto read = nlohmann::json::parse(text);
    DevPlan plan{.channel = read.at("channel"),
                 .orderer_port = read.at("ordererPort"),
                 .orderer_admin_port = read.at("ordererAdminPort"),
                 .has_couchdb_rules = read.at("couchdb"),
                 .snapshot_hash = read.at("snapshot")};
    for (const nlohmann::json& organization : read.at("organizations")) {
      plan.organizations.push_back({.msp_id = organization.at("mspId"),
                                    .peer_port = organization.at("peerPort"),
                                    .chaincode_port = organization.at("chaincodePort"),
                                    .operations_port = organization.at("operationsPort")});
    }
    if (read.at("format") == kPlanFormat && !plan.organizations.empty()) return plan;
    return std::nullopt;
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

std::string DevAddress(std::uint16_t port) { return fmt::format("localhost:{}", port); }

}  // namespace grapevine::app
