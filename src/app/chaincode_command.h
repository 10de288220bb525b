// `grapevine chaincode invoke`, `query` and `status`: calls chaincodes at any peer, as a user.
#pragma once

#include "app/command_context.h"

namespace grapevine::app {

void AddChaincodeCommand(CLI::App& app, CommandContext& context);

}  // namespace grapevine::app
