// Measures organisations of Grapevine's peers and models of Fabric's (docs/protocol/mixed.md#figures), with whole peers
// on virtual time. It is deterministic, prints tables in Markdown, and ends with 1 if a mix misses a goal.
//
//   mixed_study [most peers] [blocks]
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <set>
#include <stdexcept>
#include <string>

#include "simulation/mixed_network.h"

namespace grapevine {
namespace {

using namespace std::chrono_literals;
using simulation::MixedFigures;
using simulation::MixedNetwork;
using enum simulation::MixedOptions::Leaders;

void Settle(MixedNetwork& network) {
  if (!network.Settle()) throw std::runtime_error("a network has not settled under its first peer");
}

void CompareWithRealPeers() {
  fmt::print("| static Fabric leader | missed of 900 |\n|---|---|\n");
  for (const char* programs : {"ffffffffff", "ffgggggggg"}) {
    MixedNetwork network(1, {.programs = programs, .leaders = kStatic});
    Settle(network);
    fmt::print("| {} | {} |\n", programs, network.Measure(100, 200).missed);
  }
}

// Returns the longest wait for a block after the first peer has lost its orderer.
base::Duration MeasureRescue(const std::string& programs) {
  MixedNetwork network(1, {.programs = programs, .leaders = kAll, .rescue = true});
  Settle(network);
  network.Measure(4, 200);
  network.SetOrdererReachable(0, false);
  return network.Measure(30, 200).longest;
}

// Returns whether the goals are met.
bool PrintRow(std::size_t peers, std::size_t ours, bool fabric_leads, std::size_t blocks) {
  std::string programs = std::string(ours, 'g') + std::string(peers - ours, 'f');
  if (fabric_leads) std::ranges::reverse(programs);
  MixedNetwork network(1, {.programs = programs});
  Settle(network);
  const MixedFigures push = network.Measure(blocks);
  if (fabric_leads) {
    network.peer(0).Crash(simulation::CrashKind::kProcess);
  } else {
    network.peer(0).Drain([] {});
  }
  const base::Duration gap = network.Measure(30, 200, 1s).gap;
  const base::Duration stall = ours > 0 ? MeasureRescue(programs) : base::Duration();
  fmt::print("| {} | {} | {} | {} | {} | {:.2f} | {} | {} |\n", peers, ours, fabric_leads ? "Fabric" : "Grapevine",
             push.missed, push.p99 / 1ms, push.copies, gap / 1ms, ours > 0 ? std::to_string(stall / 1ms) : "");
  (void)std::fflush(stdout);
  // A Fabric leader's push may reach no sponsor, and only a Grapevine leader is always replaced at once.
  const bool is_pushed = fabric_leads || (push.missed == 0 && push.p99 <= 50ms);
  const base::Duration allowed_gap = !fabric_leads && ours > 1 ? 1s : 25s;
  return ours == 0 || (is_pushed && push.copies <= 4 && gap <= allowed_gap && stall <= 15s);
}

}  // namespace
}  // namespace grapevine

int main(int argc, char** argv) {
  using namespace grapevine;
  const std::size_t most = argc > 1 ? std::strtoul(argv[1], nullptr, 10) : 100;
  const std::size_t blocks = argc > 2 ? std::strtoul(argv[2], nullptr, 10) : 100;
  if (most < 5 || blocks == 0) {
    fmt::print(stderr, "usage: mixed_study [most peers, at least 5] [blocks, at least 1]\n");
    return 2;
  }
  CompareWithRealPeers();
  fmt::print(
      "\nA Fabric leader is killed, and a Grapevine leader stops. The stalled peer runs the leader's program.\n\n");
  fmt::print("| peers | Grapevine's | leader | missed | p99 ms | copies | leader ends: ms | stalled: ms |\n");
  fmt::print("|---|---|---|---|---|---|---|---|\n");
  bool is_met = true;
  for (const std::size_t peers : {5, 10, 20, 100}) {
    if (peers > most) break;
    for (const std::size_t ours : std::set<std::size_t>{0, 1, peers / 2, peers * 9 / 10}) {
      is_met &= PrintRow(peers, ours, true, blocks);
      if (ours > 0) is_met &= PrintRow(peers, ours, false, blocks);
    }
  }
  return is_met ? 0 : 1;
}
