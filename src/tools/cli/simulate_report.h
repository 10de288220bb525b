// What `grapevine simulate` says of its runs. Pure functions.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <ostream>
#include <string>
#include <vector>

#include "scenario/comparison.h"
#include "scenario/run.h"
#include "scenario/summary.h"
#include "scenario/verdict.h"

namespace grapevine::tools {

struct SimulateReport {
  scenario::Scenario scenario;
  std::vector<scenario::Outcome> outcomes;  // in order of seed
  bool interrupted = false;
  bool has_many_networks = false;           // each seed has its own scenario; this is that of the first failed run
  std::vector<scenario::Event> shortest{};  // events that make the first failed run fail
  std::string replay{};                     // the command that repeats it with them; empty: nothing failed
  scenario::Verdict verdict{};
  std::vector<std::string> unreached{};  // See Summary::FindUnreached.
};

void PrintReport(const SimulateReport& report, std::ostream& out);
nlohmann::json ToJson(const SimulateReport& report);

void PrintComparison(const std::vector<scenario::ComparedSituation>& situations, std::uint64_t seed, std::ostream& out);
nlohmann::json SituationsToJson(const std::vector<scenario::ComparedSituation>& situations, std::uint64_t seed);

}  // namespace grapevine::tools
