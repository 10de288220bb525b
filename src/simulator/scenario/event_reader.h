// The events, groups and links of a scenario file. Throws base::YamlError.
#pragma once

#include <string>
#include <vector>

#include "scenario/event_kinds.h"
#include "scenario/scenario.h"
#include "scenario/yaml_value.h"

namespace grapevine::scenario {

// `words` are known in `scenario`, and may be used where `targets` are wanted: kPeers, kOrderers or kMachines.
void CheckGroup(const YamlValue& value, const Scenario& scenario, const Group& words, Targets targets);
Link ReadLink(const YamlValue& value, const Scenario& scenario, const Limits& limits);
// `scenario` has everything that events name.
std::vector<Event> ReadEvents(const YamlValue& value, const Scenario& scenario, const Limits& limits);
// Reads a list of the scenario's organisations.
std::vector<std::string> ReadMembers(const YamlValue& value, const Scenario& scenario);

}  // namespace grapevine::scenario
