// A committer's world state on a simulated disk.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "committer/closing_index.h"
#include "committer/state_folder.h"
#include "simulation/simulated_disk.h"

namespace grapevine::committer::testing {

class SimulatedStateFolder final : public StateFolder {
 public:
  explicit SimulatedStateFolder(simulation::SimulatedDisk& disk) : disk_(disk) {}

  base::Result<std::unique_ptr<base::KeyValueIndex>> Open() override {
    ++openings;
    if (refuses) return base::Fail(base::ErrorCode::kIo, "no state today");
    auto index = disk_.OpenIndex("state");
    if (!index) return index;
    return std::make_unique<ClosingIndex>(std::move(*index), closes_at_next_write);
  }
  base::Result<void> Remove() override {
    disk_.RemoveIndex("state");
    ++removals;
    return {};
  }

  std::optional<SnapshotSource> snapshot() const override { return beginning; }

  int openings = 0;
  int removals = 0;
  bool refuses = false;
  bool closes_at_next_write = false;  // This happens once.
  std::optional<SnapshotSource> beginning;

 private:
  simulation::SimulatedDisk& disk_;
};

}  // namespace grapevine::committer::testing
