// `grapevine dev user revoke`: revokes a user at the CA, and puts the revocation list into the channels'
// configurations.
#pragma once

#include <string>

#include "dev/dev_nodes.h"
#include "dev/dev_users.h"

namespace grapevine::tools {

// Uses the name and the organisation of the request, and returns a line for the developer when the peers have committed
// the updates. It blocks while it runs the waiter's loop, and can be repeated after a failure. kNotFound: there is no
// such user. kInvalid: the name is ambiguous or the administrator's, or a channel refuses the update.
base::Result<std::string> RevokeDevUser(const DevWorld& world, DevAuthorities& authorities, DevNodes& nodes,
                                        const DevUserRequest& request);

}  // namespace grapevine::tools
