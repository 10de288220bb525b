// Warns of ignored settings from which the operator expects something.
#pragma once

#include "config/reader.h"

namespace grapevine::config {

// Adds a warning for each key without effect whose value asks for something that Fabric's sample file does not.
// `reading` has the configuration that was read from `values`.
void WarnOfLosses(const ConfigValues& values, ConfigReading& reading);

}  // namespace grapevine::config
