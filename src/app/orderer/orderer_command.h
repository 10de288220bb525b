// `grapevine orderer start`: an ordering service of one node, for development.
#pragma once

#include "app/command_context.h"

namespace grapevine::app {

void AddOrdererCommand(CLI::App& app, CommandContext& context);

}  // namespace grapevine::app
