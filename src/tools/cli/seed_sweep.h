// A scenario with many seeds, or one for each of them, on several threads.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <thread>
#include <vector>

#include "scenario/run.h"

namespace grapevine::tools {

// Begins when it is made. All methods from one thread.
class SeedSweep {
 public:
  struct Seeds {
    std::uint64_t first = 1;
    std::uint64_t last = 1;
  };

  // What to run with a seed; called from any thread.
  using ScenarioOf = std::function<scenario::Scenario(std::uint64_t seed)>;

  // `record`: of the first seed, must outlive it; null: nobody wants it.
  SeedSweep(ScenarioOf scenario_of, Seeds seeds, std::size_t jobs, webui::Record* record = nullptr);
  ~SeedSweep() { Stop(); }
  SeedSweep(const SeedSweep&) = delete;
  SeedSweep& operator=(const SeedSweep&) = delete;

  std::size_t done() const { return done_; }
  std::size_t failed() const { return failed_; }
  bool is_over() const { return done_ == outcomes_.size(); }
  // Runs under way end soon, as interrupted ones.
  void Stop() { stopped_ = true; }
  // Waits for the threads and returns the outcomes in order of seed. Runs that never began are left out.
  std::vector<scenario::Outcome> Take();

 private:
  void Work();

  ScenarioOf scenario_of_;
  Seeds seeds_;
  webui::Record* record_;
  std::vector<scenario::Outcome> outcomes_;  // each touched by the thread that has taken its place in the row
  std::atomic<std::size_t> next_ = 0;
  std::atomic<std::size_t> done_ = 0;
  std::atomic<std::size_t> failed_ = 0;
  std::atomic<bool> stopped_ = false;
  std::vector<std::jthread> threads_;
};

}  // namespace grapevine::tools
