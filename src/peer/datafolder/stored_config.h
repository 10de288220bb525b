// Reads a channel's newest configuration from its block files, without an index and without a lock, so the peer that
// owns them may be running. Both functions read at most two files whole, block on the disk, and fail if the files
// cannot be read. Any thread may call them.
#pragma once

#include <string>

#include "base/files.h"
#include "base/result.h"
#include "msp/channel_config.h"

namespace grapevine::datafolder {

// Returns the serialised block, or an empty string if the files of `ledger_folder` begin after it.
base::Result<std::string> ReadNewestConfigBlock(base::FileSystem& files, const std::string& ledger_folder);

// Reads the configuration of a channel in a Grapevine peer's data folder, from its blocks or from its snapshot.
base::Result<msp::ChannelConfigPtr> ReadStoredConfig(base::FileSystem& files, const std::string& data_folder,
                                                     const std::string& channel);

}  // namespace grapevine::datafolder
