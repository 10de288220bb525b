// Runs the scenarios' chaincode (bank.h) in the process of a simulated peer, over the real chaincode protocol.
#pragma once

#include <memory>

#include "chaincode/launcher.h"
#include "simulation/host.h"

namespace grapevine::scenario {

// The launcher belongs to the host's current process. The chaincode puts the host's name into the message of each
// answer to a query, so that clients see which peer has executed it. Each transaction has an event with its first key.
std::unique_ptr<chaincode::Launcher> MakeBankLauncher(simulation::Host& host);

}  // namespace grapevine::scenario
