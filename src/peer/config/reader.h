// Turns keys and texts into a typed configuration (docs/reference/configuration.md#keys).
#pragma once

#include <map>
#include <string>

#include "config/configuration.h"
#include "config/finding.h"
#include "config/keys.h"

namespace grapevine::config {

// Key in dots -> text, whatever the case of the key. Empty text is as if the key were absent. Elements of a list stand
// in one text, separated by commas or spaces; a list of groups has its place in the key: addressOverrides.0.from.
using ConfigValues = std::map<std::string, std::string, KeyLess>;

struct ConfigReading {
  Configuration configuration;
  ConfigFindings findings;  // in the order of the table, then of unknown keys
};

// Never fails: what cannot be read has its default, and a finding. Unknown keys are warnings that name the nearest
// known one, if one is near; keys that are safe to ignore are listed in one note, and a plugin is an error. Paths are
// as written: see ResolvePaths. What the values mean together is for Check.
ConfigReading ReadConfiguration(const ConfigValues& values);

}  // namespace grapevine::config
