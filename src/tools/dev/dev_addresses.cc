#include "dev/dev_addresses.h"

#include <arpa/inet.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/ascii.h"
#include "client/printable.h"
#include "rpc/socket.h"

namespace grapevine::tools {

namespace {

struct LocalPeersTransport final : base::Transport {
  explicit LocalPeersTransport(const DevPlan& network) : plan(network) {}

  base::Handle Dial(base::Endpoint endpoint, base::Duration timeout,
                    std::move_only_function<void(base::Result<std::unique_ptr<base::Connection>>)> done) override {
    for (const DevNode& peer : plan.peers) {
      if (endpoint == plan.Announced(peer.port)) endpoint = plan.Address(peer.port);
    }
    return inner->Dial(std::move(endpoint), timeout, std::move(done));
  }

  const DevPlan& plan;
  base::Transport* inner = nullptr;
};

}  // namespace

base::Result<void> ChooseAddresses(const std::string& listen, const std::vector<std::string>& hosts, DevPlan& plan) {
  using enum base::ErrorCode;
  if (hosts.size() > kMaxDevHosts) return base::Fail(kInvalid, "--host can be given {} times", kMaxDevHosts);
  for (const std::string& host : hosts) {
    if (!IsDevName(host) || host == kEveryAddress || host.ends_with('.') || host.contains("..")) {
      return base::Fail(kInvalid, "--host '{}' is not a host name or IPv4 address that clients can dial; give no port",
                        Printable(host));
    }
    plan.hosts.push_back(base::ToLower(host));
  }
  if (listen.empty() || listen == "localhost") return {};
  if (in_addr parsed{}; inet_pton(AF_INET, listen.c_str(), &parsed) != 1 || !rpc::Listen(listen + ":0")) {
    return base::Fail(kInvalid, "--listen '{}' is not an IPv4 address of this machine without a port; {} means all",
                      Printable(listen), kEveryAddress);
  }
  plan.listen_address = listen;
  if (plan.local_host() == listen && std::ranges::count(plan.hosts, listen) == 0) plan.hosts.push_back(listen);
  return {};
}

void DialNodesLocally(const DevPlan& plan, const DevKeys& keys, runtime::RealPeerHooks& hooks) {
  if (plan.announced_host() == plan.local_host()) return;
  const auto transport = std::make_shared<LocalPeersTransport>(plan);
  hooks.network = [transport](const node::NodeParts& parts) {
    transport->inner = &parts.transport;
    return node::NodeParts{*transport, parts.server, parts.crypto, parts.orderers};
  };
  hooks.services_config = [transport, adjust = std::move(hooks.services_config)](node::ServiceSettings& services) {
    adjust(services);
    services.transport = transport.get();
  };
  hooks.node_config = [&plan, &keys, adjust = std::move(hooks.node_config)](node::NodeConfig& config) {
    adjust(config);
    const DevNode& orderer = plan.orderer();
    const std::string& root = keys.organizations.at(orderer.msp_id).tls_ca.certificate;
    config.channel.orderer_overrides.push_back({plan.Announced(orderer.port), {plan.Address(orderer.port), {root}}});
  };
}

}  // namespace grapevine::tools
