// Reads what a channel needs from a Fabric peer's block files, because that peer's world state may be in CouchDB.
#pragma once

#include <string>

#include "base/files.h"
#include "base/result.h"
#include "config/configuration.h"
#include "node/applications/channel_needs.h"

namespace grapevine::datafolder {

// `from` is the data folder of the Fabric peer, which may be running. The configuration is found in at most two block
// files, or in a snapshot. `with_chaincodes` also reads all blocks, which must begin with the genesis block. It blocks
// on the disk, and fails if the files cannot be read.
base::Result<node::ChannelNeeds> ReadFabricNeeds(base::FileSystem& files, const config::Configuration& configuration,
                                                 const std::string& from, const std::string& channel,
                                                 bool with_chaincodes);

}  // namespace grapevine::datafolder
