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

// So many seeds of the swarm must take each of the recovery paths that summary.cc lists.
inline constexpr std::size_t kSeedsForAllRecoveries = 200;

struct RecoveryCount {
  std::size_t runs = 0;
  std::uint64_t times = 0;
};

struct Summary {
  std::size_t runs = 0;               // interrupted ones do not count
  std::vector<std::uint64_t> failed;  // seeds, in order
  std::map<std::string, Spread, std::less<>> figures;
  std::map<std::string, RecoveryCount> recoveries;
  std::vector<std::uint64_t> limited{};  // the seeds in which a call has met a known limit, in order

  Figures Medians() const;
  // Returns the recovery paths that so many runs of the swarm should have taken, and have not.
  std::vector<std::string> FindUnreached() const;
};

// Summarises outcomes, which are in order of seed.
Summary Summarize(const std::vector<Outcome>& outcomes);

}  // namespace grapevine::scenario
