// Gives PUT /logspec of a development network's peer the access rules of the web UI.
#pragma once

#include "dev/dev_world.h"
#include "dev/page/page_routes.h"
#include "operations/operations_handler.h"

namespace grapevine::app {

// Adds the route to `sources`. It runs on the executor of `world`, which must outlive the endpoint.
void GuardLogSpec(const DevWorld& world, const PageAccess& access, runtime::OperationsSources& sources);

}  // namespace grapevine::app
