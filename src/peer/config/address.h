// The host of peer.address, where Fabric detects it.
#pragma once

#include <string>

#include "config/configuration.h"
#include "config/reader.h"

namespace grapevine::config {

// Whether peer.address stands for the machine's own address: with peer.addressAutoDetect, or if its host is 0.0.0.0 or
// [::], which nobody can dial.
bool WantsDetectedHost(const Configuration& configuration);

// Puts `host` in the place of the host of peer.address, and of peer.gossip.endpoint if that is the same. Keeps the
// port.
void UseDetectedHost(const std::string& host, Configuration& configuration);
// Uses the detected host in a configuration that was read from `values`: an endpoint written there stays, unless it
// cannot be dialled.
void UseDetectedHost(const std::string& host, const ConfigValues& values, Configuration& configuration);

}  // namespace grapevine::config
