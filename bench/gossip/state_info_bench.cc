// Simulates a busy channel of 90 peers, whose heights rise each second. It prints what a peer sends about state infos,
// and how old the heights are that it knows, for Grapevine and for the model of Fabric.
#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <vector>

#include "simulation/gossip_network.h"

namespace grapevine::simulation {
namespace {

constexpr std::size_t kBusyPeers = 90;
constexpr std::uint64_t kWarmUpSeconds = 30;
constexpr std::uint64_t kMeasuredSeconds = 60;

std::uint64_t StateInfoBytesSent(GossipNetwork& network) {
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i < network.size(); ++i) {
    for (const char* type : {"state_info", "state_info_pull_req", "state_snapshot"}) {
      bytes += network.peer(i).host().metrics().CounterValue("gossip_comm_bytes_sent", {{"type", type}});
    }
  }
  return bytes;
}

void MeasureBusyChannel(std::size_t organizations, bool models_fabric) {
  GossipNetworkOptions options{.peers = std::vector<std::size_t>(organizations, kBusyPeers / organizations)};
  options.gossip.models_fabric = models_fabric;
  GossipNetwork network(1, options);
  network.StartAll();
  std::uint64_t bytes_before = 0;
  std::uint64_t total_age = 0;
  std::uint64_t samples = 0;
  for (std::uint64_t second = 1; second <= kWarmUpSeconds + kMeasuredSeconds; ++second) {
    for (std::size_t i = 0; i < kBusyPeers; ++i) network.peer(i).gossip().UpdateLedgerHeight(network.channel(), second);
    network.RunFor(std::chrono::seconds(1));
    if (second == kWarmUpSeconds) bytes_before = StateInfoBytesSent(network);
    if (second <= kWarmUpSeconds) continue;
    for (const auto& member : network.peer(second % kBusyPeers).gossip().PeersOfChannel(network.channel())) {
      total_age += second - member.properties.ledger_height;
      ++samples;
    }
  }
  fmt::print("{} organisations, {}: {:.1f} kB/s for each peer; known heights are {:.1f} s old\n", organizations,
             models_fabric ? "model of Fabric" : "Grapevine",
             static_cast<double>(StateInfoBytesSent(network) - bytes_before) / (1000 * kBusyPeers * kMeasuredSeconds),
             static_cast<double>(total_age) / static_cast<double>(samples));
}

}  // namespace
}  // namespace grapevine::simulation

int main() {
  for (const std::size_t organizations : {1U, 30U}) {
    for (const bool models_fabric : {false, true})
      grapevine::simulation::MeasureBusyChannel(organizations, models_fabric);
  }
}
