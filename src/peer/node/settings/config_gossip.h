// Turns a configuration into the settings of gossip.
#pragma once

#include "config/configuration.h"

namespace grapevine::channel {
struct GossipConfig;
}  // namespace grapevine::channel

namespace grapevine::node {

// Bounds and delays that have no key keep the defaults of their libraries. `configuration` has passed Check.
channel::GossipConfig ToGossipConfig(const config::Configuration& configuration);

}  // namespace grapevine::node
