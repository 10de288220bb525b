// Where a node of the simulated world keeps the world state of a channel.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "committer/state_folder.h"
#include "simulation/simulated_disk.h"

namespace grapevine::simulation {

class SimulatedStateFolder final : public committer::StateFolder {
 public:
  // `disk` must outlive it.
  SimulatedStateFolder(SimulatedDisk& disk, std::string path) : disk_(disk), path_(std::move(path)) {}

  base::Result<std::unique_ptr<base::KeyValueIndex>> Open() override { return disk_.OpenIndex(path_); }
  base::Result<void> Remove() override {
    disk_.RemoveIndex(path_);
    return {};
  }

 private:
  SimulatedDisk& disk_;
  std::string path_;
};

}  // namespace grapevine::simulation
