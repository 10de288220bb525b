// Scenarios as people write them: YAML (docs/internals/simulation.md).
#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "scenario/scenario.h"

namespace grapevine::scenario {

// Returns the text of a core.yaml that a scenario names. An error names the path.
using LoadFile = std::function<base::Result<std::string>(const std::string& path)>;

// Returns whether the text is a peer's configuration, and so no scenario.
bool IsCoreYaml(const std::string& text);

// `name`: of the file, for messages and reports. kInvalid: FILE:LINE:COLUMN, the key, what is wrong with it, and what
// would be right.
base::Result<Scenario> ReadScenario(const std::string& text, const std::string& name, const Limits& limits = {},
                                    const LoadFile& load = {});

// Puts other events in the place of the scenario's: a YAML list, as below `events`.
base::Result<void> ReplaceEvents(const std::string& list, Scenario& scenario, const Limits& limits = {});

}  // namespace grapevine::scenario
