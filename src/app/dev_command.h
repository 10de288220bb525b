// `grapevine dev`, and its commands for a network that runs: env, save and restore.
#pragma once

#include "app/command_context.h"

namespace grapevine::app {

void AddDevCommand(CLI::App& app, CommandContext& context);

}  // namespace grapevine::app
