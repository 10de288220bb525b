// A committer in virtual time on a simulated disk, with a recorded chain that Fabric peers have validated.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "committer/committer.h"
#include "committer/simulated_state_folder.h"
#include "ledger/ledger.h"
#include "simulation/scheduler.h"
#include "simulation/simulated_disk.h"
#include "simulation/workers.h"
#include "support/kept_log.h"
#include "support/paths.h"
#include "validation/golden_folder.h"

namespace grapevine::committer::testing {

inline const validation::testing::GoldenFolder& Golden(const std::string& name) {
  static std::map<std::string, validation::testing::GoldenFolder> folders;
  const auto found = folders.find(name);
  if (found != folders.end()) return found->second;
  return folders.emplace(name, grapevine::testing::TestData() / "validation" / name).first->second;
}

class CommitterWorld {
 public:
  explicit CommitterWorld(const std::string& chain) : golden(&Golden(chain)) { config.database = golden->database(); }

  // Opens the ledger and follows it, as a node that starts. False if the disk crashes meanwhile.
  bool Start() {
    Stop();
    index = disk.OpenIndex("index").value();
    auto opened = ledger::Ledger::Open(environment(), disk, *index, {"chains/mychannel", "mychannel", {}, start});
    if (!opened && disk.crashed()) return false;
    ledger = std::move(opened).value();
    next_commit = ledger->height();
    committer = std::make_unique<Committer>(environment(), *ledger, folder, "mychannel", config);
    return true;
  }
  // As the process dying: jobs that run do not end.
  void Stop() {
    commits.clear();
    committer.reset();
    ledger.reset();
    process->executor.Crash();
    process->workers.Crash();
    process = std::make_unique<Process>(scheduler);
    index.reset();
  }
  // And what was not synced may be lost.
  void Crash(simulation::Unsynced fate) {
    disk.Crash();
    Stop();
    disk.Restart(fate, random);
  }

  // The next `count` blocks of the chain go to the ledger.
  void Commit(std::size_t count) {
    for (std::size_t i = 0; i < count && next_commit < golden->blocks().size(); ++i) {
      commits.push_back(ledger->Commit(golden->blocks()[next_commit++], [this](const base::Result<void>& stored) {
        if (stored) committer->HeightChanged();
      }));
    }
  }
  void CommitAll() { Commit(golden->blocks().size()); }
  void CommitNext(const base::Bytes& block) {
    commits.push_back(ledger->Commit(block, [this](const base::Result<void>& stored) {
      ASSERT_TRUE(stored) << stored.error().message;
      committer->HeightChanged();
    }));
  }
  // All of the ledger is gone, but not the state.
  void RemoveLedger() {
    Stop();
    disk.RemoveIndex("index");
    const auto names = disk.List("chains/mychannel").value();
    for (const std::string& name : names) {
      ASSERT_TRUE(disk.Remove("chains/mychannel/" + name));
    }
  }

  bool Reaches(std::uint64_t height) {
    return scheduler.RunUntil([&] { return committer->height() >= height; }, std::chrono::minutes(10));
  }
  void Run() { ASSERT_TRUE(scheduler.RunUntilQuiescent(std::chrono::minutes(10))); }

  // The first difference between what peers made of the chain and what is in the state; empty if there is none.
  std::string Compare() {
    auto opened = disk.OpenIndex("state").value();
    state::StateStore store(*opened);
    for (std::uint64_t number = start.first_block; number < committer->height(); ++number) {
      const auto verdict = store.VerdictOf(number).value();
      if (!verdict) return fmt::format("block {} is not judged", number);
      state::BlockChanges changes;
      changes.number = number;
      changes.codes = verdict->codes;
      changes.commit_hash = verdict->commit_hash;
      if (auto difference = golden->Compare(changes); !difference.empty()) return difference;
    }
    if (committer->height() < golden->blocks().size()) return {};
    return golden->CompareFinalState(store);
  }

  struct Process {
    explicit Process(simulation::Scheduler& scheduler) : executor(scheduler, 1) {}

    simulation::SimulatedExecutor executor;
    simulation::SimulatedWorkers workers{executor, 2, {}};
  };

  base::Environment environment() { return {process->executor, process->workers, random, metrics, log.logger()}; }

  const validation::testing::GoldenFolder* golden;
  grapevine::testing::KeptLog log;
  simulation::Scheduler scheduler;
  std::unique_ptr<Process> process = std::make_unique<Process>(scheduler);
  base::Random random{1};
  base::Metrics metrics;
  simulation::SimulatedDisk disk;
  SimulatedStateFolder folder{disk};
  CommitterConfig config;
  ledger::ChainStart start;  // of a new ledger
  std::unique_ptr<base::KeyValueIndex> index;
  std::unique_ptr<ledger::Ledger> ledger;
  std::unique_ptr<Committer> committer;
  std::vector<base::Handle> commits;
  std::uint64_t next_commit = 0;
};

}  // namespace grapevine::committer::testing
