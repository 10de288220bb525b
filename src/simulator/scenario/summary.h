// What came of many runs of one scenario.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "scenario/run.h"

namespace grapevine::scenario {

struct Spread {
  Figure median;
  Figure worst;  // the greatest
  std::uint64_t worst_seed = 0;
};

struct Summary {
  std::size_t runs = 0;               // interrupted ones do not count
  std::vector<std::uint64_t> failed;  // seeds, in order
  std::map<std::string, Spread, std::less<>> figures;

  Figures Medians() const;
};

// Summarises outcomes, which are in order of seed.
Summary Summarize(const std::vector<Outcome>& outcomes);

}  // namespace grapevine::scenario
