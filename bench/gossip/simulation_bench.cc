// How fast networks of complete nodes run on virtual time: idle ledger, one channel, default timers, one core.
// It also prints what an idle node sends, and how long the slowest of three blocks takes to the last node.
//
//   simulation_bench [NODES | ORGANIZATIONSxNODES ...]     default: 100 1000
//
// Of several organisations only the first node of each has an external endpoint: the others see their own organisation,
// as in a real network of that size.
#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <fstream>
#include <iostream>
#include <string>
#include <vector>

#include "os/simulation_memory.h"
#include "simulation/gossip_network.h"

namespace grapevine::simulation {
namespace {

using namespace std::chrono_literals;

double CpuSeconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
         static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

std::uint64_t ResidentBytes() {
  std::ifstream statm("/proc/self/statm");
  std::uint64_t size = 0;
  std::uint64_t resident = 0;
  statm >> size >> resident;
  return resident * 4096;
}

struct Shape {
  std::size_t organizations = 1;
  std::size_t members = 0;  // of each

  std::size_t nodes() const { return organizations * members; }
  bool IsHidden(std::size_t node) const { return organizations > 1 && node % members != 0; }
  // How many others the node may see.
  std::size_t ViewOf(std::size_t node) const { return members - 1 + (IsHidden(node) ? 0 : organizations - 1); }
};

Shape ParseShape(const std::string& text) {
  const std::size_t separator = text.find('x');
  if (separator == std::string::npos) return {.members = std::stoul(text)};
  return {.organizations = std::stoul(text.substr(0, separator)), .members = std::stoul(text.substr(separator + 1))};
}

GossipNetworkOptions OptionsFor(const Shape& shape) {
  GossipNetworkOptions options;
  options.peers.assign(shape.organizations, shape.members);
  // Alive messages of other organisations come from their author only.
  options.gossip.router.fan_out = std::max(options.gossip.router.fan_out, shape.organizations - 1);
  for (std::size_t node = 0; node < shape.nodes(); ++node) {
    if (shape.IsHidden(node)) options.hidden.insert(node);
  }
  return options;
}

// Everybody sees whom it may see, and its own organisation in the channel: state infos of others are asked for one by
// one, while nobody publishes anything.
bool ViewsComplete(GossipNetwork& network, const Shape& shape) {
  for (std::size_t node = 0; node < shape.nodes(); ++node) {
    const channel::GossipService& gossip = network.peer(node).gossip();
    if (gossip.Peers().size() != shape.ViewOf(node)) return false;
    if (gossip.PeersOfChannel(network.channel()).size() < shape.members - 1) return false;
  }
  return true;
}

// Virtual seconds of the measured window: long for small networks, so that the figure is steady.
std::int64_t Window(std::size_t nodes) { return nodes <= 100 ? 300 : nodes <= 300 ? 60 : 20; }

// Apart, so that a profiler can be told to look at this alone.
[[gnu::noinline]] void RunWindow(GossipNetwork& network, std::int64_t seconds) {
  network.RunFor(std::chrono::seconds(seconds));
}

// Returns the longest time that one of three blocks of 20 kB needs from the first node to all of its organisation, in
// milliseconds. It is negative if a block has not arrived within a minute.
double MeasureSlowestBlock(GossipNetwork& network, const Shape& shape) {
  std::size_t arrivals = 0;
  for (std::size_t node = 1; node < shape.members; ++node) {
    network.peer(node).OnBlock([&](GossipPeer&, const std::string&, std::uint64_t) { ++arrivals; });
  }
  base::Duration slowest{};
  bool have_arrived = true;
  for (std::size_t block = 1; block <= 3 && have_arrived; ++block) {
    const base::SteadyTime published = network.scheduler().Now();
    network.PublishAt(0, 20'000);
    have_arrived = network.scheduler().RunUntil([&] { return arrivals == block * (shape.members - 1); }, 1min);
    slowest = std::max(slowest, network.scheduler().Now() - published);
    network.RunFor(100ms);
  }
  for (std::size_t node = 1; node < shape.members; ++node) network.peer(node).OnBlock(nullptr);
  return have_arrived ? std::chrono::duration<double, std::milli>(slowest).count() : -1;
}

void Measure(const Shape& shape) {
  const std::size_t nodes = shape.nodes();
  const std::uint64_t memory_before = ResidentBytes();
  GossipNetwork network(1, OptionsFor(shape));
  const double begun = CpuSeconds();
  network.StartAll();
  const bool complete = network.RunUntil([&] { return ViewsComplete(network, shape); }, 300s);
  const double converged = CpuSeconds();
  const auto converged_at = network.scheduler().Now().time_since_epoch();
  network.RunFor(10s);

  const std::int64_t window = Window(nodes);
  const std::uint64_t events = network.scheduler().executed();
  const std::uint64_t messages = network.network().messages();
  std::uint64_t sent = 0;
  network.network().Observe(
      [&](const Host&, const Host&, const base::Bytes& message, bool) { sent += message.size(); });
  const double start = CpuSeconds();
  RunWindow(network, window);
  const double cpu = CpuSeconds() - start;
  network.network().Observe({});
  const auto per_second = [&](std::uint64_t now, std::uint64_t before) {
    return static_cast<double>(now - before) / static_cast<double>(window) / static_cast<double>(nodes);
  };
  fmt::print(
      "{{\"nodes\": {}, \"organizations\": {}, \"views_complete\": {}, \"complete_after_s\": {:.1f}, "
      "\"cpu_until_complete_s\": {:.1f}, "
      "\"times_real_time\": {:.1f}, \"events_per_cpu_second\": {:.0f}, \"messages_per_node_and_second\": {:.1f}, "
      "\"model_11_15\": {:.1f}, \"events_per_message\": {:.2f}, \"bytes_per_node\": {:.0f}, ",
      nodes, shape.organizations, complete, std::chrono::duration<double>(converged_at).count(), converged - begun,
      static_cast<double>(window) / cpu, static_cast<double>(network.scheduler().executed() - events) / cpu,
      per_second(network.network().messages(), messages), 3 + 0.564 * static_cast<double>(nodes) + 2.25,
      static_cast<double>(network.scheduler().executed() - events) /
          static_cast<double>(network.network().messages() - messages),
      static_cast<double>(ResidentBytes() - memory_before) / static_cast<double>(nodes));
  fmt::print("\"idle_bytes_per_node_and_second\": {:.0f}, \"slowest_block_ms\": {:.1f}}}\n", per_second(sent, 0),
             MeasureSlowestBlock(network, shape));
  std::cout << std::flush;
}

}  // namespace
}  // namespace grapevine::simulation

int main(int argc, char** argv) {
  grapevine::runtime::TuneForSimulation(argv);
  std::vector<std::string> networks(argv + 1, argv + argc);
  if (networks.empty()) networks = {"100", "1000"};
  for (const std::string& network : networks) {
    grapevine::simulation::Measure(grapevine::simulation::ParseShape(network));
  }
  return 0;
}
