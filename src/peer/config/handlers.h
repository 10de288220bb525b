// Reads peer.handlers: Fabric's filters, decorators, and plugins for endorsement and validation.
#pragma once

#include <string_view>

#include "config/reader.h"

namespace grapevine::config {

// Returns whether ReadHandlers is responsible for the key: it is one of these four groups, or stands below one.
bool IsHandlerKey(std::string_view key);

// Sets the checks of proposals that the filters ask for. A handler that is not built in gets an error, or a warning
// if the configuration in `reading` has grapevine.ignorePlugins.
void ReadHandlers(const ConfigValues& values, ConfigReading& reading);

}  // namespace grapevine::config
