// Turns a configuration into the settings of a node's channels and chaincodes.
#pragma once

#include "chaincode/chaincodes.h"
#include "config/configuration.h"
#include "endorsement/endorser.h"

namespace grapevine::node {

struct ChannelSettings;

// Returns the kind of state database that the peers of all channels use.
state::StateDatabase StateDatabaseOf(const config::Configuration& configuration);

// Bounds that have no key keep the defaults of their libraries; the overrides of orderer addresses need files and are
// left to the runtime. `configuration` has passed Check.
ChannelSettings ToChannelSettings(const config::Configuration& configuration);
chaincode::ChaincodeSettings ToChaincodeSettings(const config::Configuration& configuration);
endorsement::EndorserConfig ToEndorserConfig(const config::Configuration& configuration);

}  // namespace grapevine::node
