// Says in a few sentences whether a scenario's settings work, and which keys are at fault.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "scenario/remedy.h"
#include "scenario/run.h"

namespace grapevine::scenario {

struct Verdict {
  std::vector<std::string> sentences;  // The first one begins with PASSED, FAILED or NO VERDICT.
  std::vector<KeyChange> changes;      // These remove the failure or the warning.
  std::vector<std::string> notes;      // These name the keys that are not modelled, and what a peer would warn of.
};

struct VerdictOptions {
  // Allows further runs of the scenario, which must then be the one of all outcomes.
  bool finds_keys = true;
  std::function<bool()> stop{};          // If this returns true, those runs end, and no key is named.
  std::vector<std::string> unreached{};  // See Summary::FindUnreached.
};

// Describes the first run that failed, or else the first one with a warning. No outcome may be an interrupted one.
Verdict ReachVerdict(const Scenario& scenario, const std::vector<Outcome>& outcomes,
                     const VerdictOptions& options = {});

// Returns the figure's name, meaning, value and bound, without a full stop.
std::string ViolationText(const Violation& violation);

}  // namespace grapevine::scenario
