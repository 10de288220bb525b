#include "app/testnet_nodes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

#include "testnet/channel_config.h"

namespace grapevine::app {

std::string TestnetCoreYaml(const testnet::Network& network, std::uint16_t base_port, std::size_t organization,
                            std::size_t peer) {
  const auto endpoint_of = [&](std::size_t which) {
    const testnet::Endpoint endpoint = testnet::PeerEndpoint(network, base_port, organization, which);
    return fmt::format("{}:{}", endpoint.host, endpoint.port);
  };
  const testnet::Organization& own = network.organizations()[organization];
  std::vector<std::string> others;
  for (std::size_t other = 0; other < own.nodes.size(); ++other) {
    if (other != peer) others.push_back(endpoint_of(other));
  }
  const std::string& name = own.nodes[peer].name;
  return fmt::format(
      R"(peer:
  id: {name}
  localMspId: {msp_id}
  address: {endpoint}
  mspConfigPath: {files}/msp
  fileSystemPath: data
  tls:
    enabled: true
    cert: {{file: {files}/tls/server.crt}}
    key: {{file: {files}/tls/server.key}}
    rootcert: {{file: {files}/tls/ca.crt}}
  gossip:
    bootstrap: [{others}]
    externalEndpoint: {endpoint}
    useLeaderElection: true
    orgLeader: false
    sendBuffSize: 200
    state: {{enabled: true}}
operations:
  listenAddress: {operations}
metrics:
  provider: prometheus
)",
      fmt::arg("name", name), fmt::arg("msp_id", own.msp_id), fmt::arg("endpoint", endpoint_of(peer)),
      fmt::arg("files", fmt::format("../../crypto/peerOrganizations/{}/peers/{}", own.domain, name)),
      fmt::arg("others", fmt::join(others, ", ")),
      fmt::arg("operations",
               fmt::format("127.0.0.1:{}", testnet::PeerEndpoint(network, base_port, organization, peer).port + 1)));
}

}  // namespace grapevine::app
