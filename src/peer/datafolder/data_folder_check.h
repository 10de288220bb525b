// Whether a peer can start with a data folder, without touching what is in it.
#pragma once

#include <optional>
#include <string>

#include "base/files.h"

namespace grapevine::datafolder {

struct DataFolderState {
  struct Obstacle {
    std::string rule;
    std::string remedy;
  };
  std::optional<Obstacle> obstacle;  // what DataFolder::Open would fail with
  bool is_in_use = false;            // a running node has it
};

// `folder` need not exist: what does not is made below the first folder that does. Blocks on the disk.
DataFolderState CheckDataFolder(const std::string& folder);

// Returns why the folder cannot be a node's own, if a Fabric peer has used it. One that was started on a node's folder
// by mistake, and has joined no channel, is no obstacle once it has stopped. Blocks on the disk.
std::optional<DataFolderState::Obstacle> FindFabricLedgers(base::FileSystem& files, const std::string& folder);

}  // namespace grapevine::datafolder
