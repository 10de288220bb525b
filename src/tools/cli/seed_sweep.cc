#include "cli/seed_sweep.h"

#include <algorithm>
#include <utility>

namespace grapevine::tools {

SeedSweep::SeedSweep(ScenarioOf scenario_of, Seeds seeds, std::size_t jobs, webui::Record* record)
    : scenario_of_(std::move(scenario_of)), seeds_(seeds), record_(record), outcomes_(seeds.last - seeds.first + 1) {
  for (scenario::Outcome& outcome : outcomes_) outcome.interrupted = true;  // until it has run
  for (std::size_t i = 0; i < std::min(jobs, outcomes_.size()); ++i) threads_.emplace_back([this] { Work(); });
}

void SeedSweep::Work() {
  for (;;) {
    const std::size_t place = next_++;
    if (place >= outcomes_.size() || stopped_) return;
    const std::uint64_t seed = seeds_.first + place;
    const scenario::Scenario scenario = scenario_of_(seed);
    scenario::Outcome outcome = scenario::Run(
        scenario, seed, {.stop = [this] { return stopped_.load(); }, .record = place == 0 ? record_ : nullptr});
    if (!outcome.violations.empty()) ++failed_;
    outcomes_[place] = std::move(outcome);
    ++done_;
  }
}

std::vector<scenario::Outcome> SeedSweep::Take() {
  threads_.clear();
  return std::move(outcomes_);
}

}  // namespace grapevine::tools
