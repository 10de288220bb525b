// Runs the same situations with Grapevine's gossip and with the model of Fabric's, for `grapevine simulate --compare`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "scenario/figures.h"

namespace grapevine::scenario {

struct ComparedFigure {
  FigureKind kind;
  Figure grapevine{};
  Figure fabric{};
};

struct ComparedSituation {
  std::string description;
  std::vector<ComparedFigure> figures;
};

// Returns figures that depend only on the seed. It fails if a run has not measured one of them.
base::Result<std::vector<ComparedSituation>> CompareWithFabric(std::uint64_t seed);

}  // namespace grapevine::scenario
