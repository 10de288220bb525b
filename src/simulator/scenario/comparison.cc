#include "scenario/comparison.h"

#include <fmt/format.h>

#include <utility>

#include "scenario/crossing_dials.h"
#include "scenario/reader.h"
#include "scenario/run.h"

namespace grapevine::scenario {
namespace {

constexpr std::size_t kCrossingPairs = 100;

// A situation that a scenario describes.
struct ComparedRun {
  std::string description;
  std::size_t organizations = 1;
  std::size_t peers = 1;     // of each organisation
  std::string fabric_field;  // It makes an organisation's peers models of Fabric's.
  std::string other_keys;
  std::vector<FigureKind> figures;
};

std::vector<ComparedRun> ComparedRuns() {
  return {{.description = "One of 10 idle peers is killed.",
           .peers = 10,
           .fabric_field = "gossip: fabric",
           .other_keys = "blocks: 0\nduration: 1m\nevents: [{at: 30s, crash: peer9.org1}]",
           .figures = {{"firstDetection", Unit::kTime, "the first of the others notices after"},
                       {"detection", Unit::kTime, "the last notices after"}}},
          {.description = "20 organisations have one peer each, and nothing fails for a minute.",
           .organizations = 20,
           .fabric_field = "gossip: fabric",
           .other_keys = "blocks: 0\nduration: 1m",
           .figures = {{"falseDeaths", Unit::kCount, "times that a living peer is presumed dead"}}},
          {.description = "A leader passes 30 blocks to 9 followers, with block gossip on.",
           .peers = 10,
           .fabric_field = "fabric: 10",
           .other_keys = "blocks: 30",
           .figures = {{"block", Unit::kTime, "all have a block after, median"},
                       {"blockSlowest", Unit::kTime, "all have the slowest block after"}}}};
}

base::Result<Figures> RunWith(const ComparedRun& compared, Program program, std::uint64_t seed) {
  std::string text = "organizations:\n";
  for (std::size_t i = 1; i <= compared.organizations; ++i) {
    text += fmt::format("  org{}: {{peers: {}{}}}\n", i, compared.peers,
                        program == Program::kFabric ? ", " + compared.fabric_field : "");
  }
  GRAPEVINE_ASSIGN(const auto& scenario, ReadScenario(text + compared.other_keys, "the comparison"));
  Figures figures = Run(scenario, seed).figures;
  figures["falseDeaths"].value += figures["fabricDeaths"].value;
  return figures;
}

ComparedSituation CompareCrossings(std::uint64_t seed) {
  const CrossingLosses grapevine = CrossDials(Program::kGrapevine, kCrossingPairs, seed);
  const CrossingLosses fabric = CrossDials(Program::kFabric, kCrossingPairs, seed);
  const auto count = [](std::size_t number) { return Figure{.value = static_cast<std::int64_t>(number)}; };
  return {.description = fmt::format("In each of {} pairs, both peers dial at once to send a message.", kCrossingPairs),
          .figures = {{{"lostConnections", Unit::kCount, "pairs that are left without a connection"},
                       count(grapevine.connections),
                       count(fabric.connections)},
                      {{"lostMessages", Unit::kCount, "messages that are lost"},
                       count(grapevine.messages),
                       count(fabric.messages)}}};
}

}  // namespace

base::Result<std::vector<ComparedSituation>> CompareWithFabric(std::uint64_t seed) {
  std::vector<ComparedSituation> situations = {CompareCrossings(seed)};
  for (const ComparedRun& compared : ComparedRuns()) {
    GRAPEVINE_ASSIGN(const auto& grapevine, RunWith(compared, Program::kGrapevine, seed));
    GRAPEVINE_ASSIGN(const auto& fabric, RunWith(compared, Program::kFabric, seed));
    ComparedSituation situation{.description = compared.description, .figures = {}};
    for (const FigureKind& kind : compared.figures) {
      if (!grapevine.contains(kind.name) || !fabric.contains(kind.name)) {
        return base::Fail(base::ErrorCode::kInternal, "seed {} gave no figure {}", seed, kind.name);
      }
      situation.figures.push_back({kind, grapevine.find(kind.name)->second, fabric.find(kind.name)->second});
    }
    situations.push_back(std::move(situation));
  }
  return situations;
}

}  // namespace grapevine::scenario
