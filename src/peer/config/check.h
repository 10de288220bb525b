// What the values of a configuration mean together.
#pragma once

#include "config/configuration.h"
#include "config/finding.h"

namespace grapevine::config {

// Everything that is wrong with a configuration by itself; what ReadConfiguration has found is not repeated. With an
// error among the findings the peer must not start.
ConfigFindings Check(const Configuration& configuration);

// Finds what is legal and yet often a slip: no external endpoint, a port that the peer does not listen on, or
// settings that can strand a sibling.
ConfigFindings Advise(const Configuration& configuration);

// Names the key from which the peer has its endpoint: peer.address, unless peer.gossip.endpoint says something else.
const char* KeyOfEndpoint(const Configuration& configuration);

}  // namespace grapevine::config
