// Finds why a run failed: the shortest list of events that still makes it fail.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "scenario/run.h"

namespace grapevine::scenario {

struct ShrinkOptions {
  std::size_t max_runs = 100;
  std::function<bool()> stop{};  // true: what has been found so far is the answer
};

// `failed` is an outcome of `scenario` with violations. Leaves events out and shortens them, as long as one of the same
// expectations is not met. Peers join in any case. The result goes with the seed of `failed`.
std::vector<Event> Shrink(const Scenario& scenario, const Outcome& failed, const ShrinkOptions& options = {});

}  // namespace grapevine::scenario
