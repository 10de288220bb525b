// Does the long part of a take-over while the Fabric peer still serves: copies and indexes its blocks, and builds the
// world states and the private data. ImportFabricFolder then adds only what is new.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "datafolder/takeover/fabric_import.h"
#include "node/applications/channel_needs.h"

namespace grapevine::datafolder {

struct PreparationOptions {
  std::string from;            // the Fabric peer's data folder, in which nothing is changed or locked
  std::string to;              // the data folder of a node that does not run
  std::string organization;    // peer.localMspId
  std::string state_database;  // ledger.state.stateDatabase; empty if the node will not validate
  // A channel's copy is removed when less than this is free, because a full disk would stop the Fabric peer.
  std::uint64_t min_free_bytes = std::uint64_t{256} << 20;
};

struct PreparedChannel {
  std::string channel;
  std::uint64_t height = 0;
  std::string skipped{};               // It says why the channel is not prepared, if that is no error.
  std::optional<base::Error> error{};  // The other channels are prepared all the same.
  bool is_left_out = false;            // A start would leave the channel out, for the reason in `skipped`.
  // This is set if the world state was built.
  std::optional<node::ChannelNeeds> needs{};
};

// Prepares the blocks that the Fabric peer has now. After any error or a crash, the next call continues. Fails with
// kCancelled if `control` asks for it, and with the errors of opening either folder. Blocks on the disk; one thread.
base::Result<std::vector<PreparedChannel>> PrepareTakeOver(base::FileSystem& files, const PreparationOptions& options,
                                                           const ImportControl& control);

}  // namespace grapevine::datafolder
