// Finds the keys of core.yaml that make a run fail, by running its seed again with other values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "scenario/scenario.h"

namespace grapevine::scenario {

// The search ends after so many runs. Its result then works too, but may have changes that are not needed.
inline constexpr std::size_t kMaxRemedyRuns = 48;

struct KeyChange {
  std::string key;
  std::string from;
  std::string to;
  std::vector<std::string> where;  // names organisations, and peers that have their own keys
};

// Returns changes with which the seed meets all of the scenario's expectations. It first tries the recommended value of
// every key, and then takes back each change that is not needed. The list is empty if the recommended values fail too,
// and there is none if `stop` has interrupted the search.
std::optional<std::vector<KeyChange>> FindRemedy(const Scenario& scenario, std::uint64_t seed,
                                                 const std::function<bool()>& stop);

// Adds a sentence for each change that can strand a Fabric peer.
void AddCautions(const std::vector<KeyChange>& changes, std::vector<std::string>& sentences);

}  // namespace grapevine::scenario
