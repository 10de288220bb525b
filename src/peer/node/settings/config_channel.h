// Turns a configuration into the settings of a node's channels.
#pragma once

#include "config/configuration.h"

namespace grapevine::node {

struct ChannelSettings;
struct ChaincodeSupportConfig;

// Bounds that have no key keep the defaults of their libraries; the overrides of orderer addresses need files and are
// left to the runtime. `configuration` has passed Check.
ChannelSettings ToChannelSettings(const config::Configuration& configuration);
ChaincodeSupportConfig ToChaincodeSupportConfig(const config::Configuration& configuration);

}  // namespace grapevine::node
