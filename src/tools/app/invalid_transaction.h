// Says why a transaction that a command has met is invalid.
#pragma once

#include <cstdint>
#include <string>

#include "app/client_choice.h"

namespace grapevine::app {

// Returns "CODE: reason". After a failed endorsement policy or a conflict it asks the peer for the cause, by its admin
// socket if there is one. It gives the general reason if the peer does not tell. Blocks on the network.
std::string DescribeInvalid(PeerClient& peer, const ChosenClient& chosen, const std::string& channel,
                            const std::string& id, std::uint8_t code);

}  // namespace grapevine::app
