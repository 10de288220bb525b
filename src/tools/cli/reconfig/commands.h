// The commands of `grapevine channel` that show and change its configuration.
#pragma once

#include "cli/command_context.h"

namespace grapevine::tools::reconfig {

void AddConfigCommand(CLI::App& channel, CommandContext& context);
void AddChangeCommand(CLI::App& channel, CommandContext& context);
void AddSignCommand(CLI::App& channel, CommandContext& context);

}  // namespace grapevine::tools::reconfig
