// A channel of recorded blocks, followed in virtual time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "base/environment.h"
#include "committer/channel_view.h"
#include "committer/committer.h"
#include "committer/simulated_state_folder.h"
#include "endorsement/recorded_family.h"
#include "ledger/ledger.h"
#include "node/following_view.h"
#include "simulation/scheduler.h"
#include "simulation/simulated_disk.h"
#include "simulation/workers.h"
#include "support/kept_log.h"

namespace grapevine::endorsement::testing {

// One process.
struct SimulatedWorld {
  grapevine::testing::KeptLog log;
  simulation::Scheduler scheduler;
  simulation::SimulatedExecutor executor{scheduler, 1};
  simulation::SimulatedWorkers workers{executor, 2, {}};
  base::Random random{1};
  base::Metrics metrics;

  base::Environment environment() { return {executor, workers, random, metrics, log.logger()}; }
  void SetClock(base::WallTime time) { executor.SetWallOffset(clock_offset_ += time - executor.WallNow()); }

 private:
  base::Duration clock_offset_{};
};

// The peers of all organisations have the same chain; each has its own private data.
class RecordedChannel {
 public:
  // Both must outlive it.
  RecordedChannel(SimulatedWorld& world, const std::string& name, const RecordedChain& chain,
                  const committer::CommitterConfig& config = {});

  // Up to this block, which is there, with its private data. Throws if it cannot be.
  void CommitTo(std::uint64_t block);
  committer::ChannelView& Of(const std::string& organization) { return *views_.at(organization); }
  committer::Committer& committer() { return *committer_; }
  ledger::Ledger& ledger() { return *ledger_; }

 private:
  void HoldPrivateData(std::uint64_t block);

  SimulatedWorld& world_;
  const RecordedChain& chain_;
  simulation::SimulatedDisk disk_;
  committer::testing::SimulatedStateFolder folder_{disk_};
  std::unique_ptr<base::KeyValueIndex> index_;
  std::unique_ptr<ledger::Ledger> ledger_;
  std::unique_ptr<committer::Committer> committer_;
  std::map<std::string, std::unique_ptr<base::KeyValueIndex>> private_data_;  // by organisation, as all that follows
  std::map<std::string, std::unique_ptr<node::FollowingView>> views_;
};

}  // namespace grapevine::endorsement::testing
