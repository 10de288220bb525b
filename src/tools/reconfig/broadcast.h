// Sends a configuration update to one orderer.
#pragma once

#include <string>

#include "client/client_connection.h"

namespace grapevine::tools::reconfig {

// `envelope` is a serialised common.Envelope. The call blocks while it runs the waiter's loop. Only kInvalid proves
// that the orderer has dropped the update, and kExhausted, which says that it is full at the moment.
base::Result<void> Broadcast(ClientConnection& orderer, const std::string& envelope);

}  // namespace grapevine::tools::reconfig
