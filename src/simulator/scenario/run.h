// One run of a scenario, from its seed to what came of it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "scenario/figures.h"
#include "scenario/scenario.h"
#include "webui/record.h"

namespace grapevine::scenario {

// An expectation that was not met.
struct Violation {
  Expectation expectation;
  Figure found;
};

// Something that a machine did or that befell it. Times count from when the network had settled.
struct Remark {
  base::Duration time{};
  std::string machine;  // empty: several
  std::string text;
};

inline constexpr std::size_t kMaxListedCalls = 200;

struct Outcome {
  std::uint64_t seed = 0;
  Figures figures;
  std::vector<Violation> violations;  // empty: all is as expected
  std::vector<Event> events;          // in order of time, with the machines that were chosen
  std::vector<Remark> remarks;        // after a violation: the last log lines of those involved
  base::Duration simulated{};
  bool interrupted = false;  // figures are as of then, and no expectation is checked
  // These hold the first kMaxListedCalls of their kind; the figures count all.
  std::vector<Remark> failed_calls;
  std::vector<Remark> broken_guarantees;
  std::vector<std::string> isolated;  // These peers run at the end, but are cut off from all others.
  // Only a strict run fills these.
  std::vector<Remark> findings{};
  std::map<std::string, std::uint64_t> recoveries{};  // how often each marked recovery path was taken
};

struct RunOptions {
  std::function<bool()> stop{};     // asked every virtual tenth of a second; true interrupts the run
  webui::Record* record = nullptr;  // an empty record that the run fills, for the page
};

// Returns the scenario with the expectations that `strict` implies.
Scenario WithStrictExpectations(Scenario scenario);

// Returns the expectations that the figures do not meet. A figure that was not measured meets its expectation.
std::vector<Violation> FindViolations(const std::vector<Expectation>& expectations, const Figures& figures);

// Runs a scenario. The same scenario and seed give the same outcome on every machine. Touches nothing outside of
// itself: several threads may run at a time.
Outcome Run(const Scenario& scenario, std::uint64_t seed, const RunOptions& options = {});

}  // namespace grapevine::scenario
