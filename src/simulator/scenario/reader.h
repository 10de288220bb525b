// Scenarios as people write them: YAML (docs/internals/simulation.md).
#pragma once

#include <string>

#include "base/result.h"
#include "scenario/scenario.h"

namespace grapevine::scenario {

// `name`: of the file, for messages and reports. kInvalid: FILE:LINE:COLUMN, the key, what is wrong with it, and what
// would be right.
base::Result<Scenario> ReadScenario(const std::string& text, const std::string& name, const Limits& limits = {});

// Puts other events in the place of the scenario's: a YAML list, as below `events`.
base::Result<void> ReplaceEvents(const std::string& list, Scenario& scenario, const Limits& limits = {});

}  // namespace grapevine::scenario
