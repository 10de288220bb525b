// Opens a channel of the data folder.
#pragma once

#include <stop_token>
#include <string>

#include "datafolder/data_folder.h"
#include "node/channels/stored_channel.h"

namespace grapevine::datafolder {

using StoredChannel = node::StoredChannel;

// Opens the ledger of a channel, or makes one that begins with `start`. Takes minutes if many blocks are to be indexed;
// any thread. kCancelled if `stop` asks for it; DataFolder and ledger::BlockStore have the other errors.
base::Result<StoredChannel> OpenStoredChannel(DataFolder& data, const std::string& name, ledger::ChainStart start,
                                              const std::stop_token& stop);
base::Result<StoredChannel> OpenStoredChannelUntil(DataFolder& data, const std::string& name, ledger::ChainStart start,
                                                   const ledger::StopAsked& stop_asked);

}  // namespace grapevine::datafolder
