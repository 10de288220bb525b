// The configuration of a test network's peers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "testnet/network.h"

namespace grapevine::app {

// The core.yaml of a peer, for the folder nodes/NAME beside crypto/: it runs on this machine, keeps its data there, and
// is told of the other peers of its organisation.
std::string TestnetCoreYaml(const testnet::Network& network, std::uint16_t base_port, std::size_t organization,
                            std::size_t peer);

}  // namespace grapevine::app
