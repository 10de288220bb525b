// Explores every order of a simulated world's free events that has a bounded number of departures from the usual order.
//
// In the usual order, the event that has waited longest happens first. A departure lets another one happen, and sends
// the events that it has overtaken to the end of the line. A fault comes last, and may come at any earlier moment
// without counting as a departure. Use it like InterleavingExplorer, where that has too many orders.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "simulation/scheduler.h"

namespace grapevine::scenarios {

class DepartureExplorer final : public simulation::Chooser {
 public:
  explicit DepartureExplorer(std::size_t max_departures) : max_departures_(max_departures) {}

  // Prepares the next run, and returns false when all orders have been explored.
  bool Next() {
    depth_ = departures_ = 0;
    line_.clear();
    if (!std::exchange(has_begun_, true)) return true;
    while (!path_.empty() && ++path_.back().taken == path_.back().lanes.size()) path_.pop_back();
    return !path_.empty();
  }

  std::size_t Choose(const std::vector<simulation::TraceEvent>& pending) override {
    const std::vector<std::uint64_t> lanes = Choices(pending);
    if (depth_ == path_.size()) path_.push_back({.lanes = lanes});
    const Decision& decision = path_[depth_++];
    diverged_ = diverged_ || decision.lanes != lanes;
    if (diverged_) return 0;
    const std::uint64_t chosen = lanes[decision.taken];
    if (const auto place = std::ranges::find(line_, chosen); place != line_.end()) {
      if (place != line_.begin()) ++departures_;
      std::ranges::rotate(line_, place);
      line_.erase(line_.begin());
    }
    const auto lane_of = [](const simulation::TraceEvent& event) { return event.info.lane; };
    return static_cast<std::size_t>(std::ranges::find(pending, chosen, lane_of) - pending.begin());
  }

  // Every run has an order of its own.
  bool redundant() const { return false; }
  // Returns whether a replay has met other events than before, which means that the world is not deterministic.
  bool diverged() const { return diverged_; }

 private:
  struct Decision {
    std::vector<std::uint64_t> lanes;
    std::size_t taken = 0;
  };

  // Brings the line up to date, and returns the lanes that may be next, beginning with the usual one.
  std::vector<std::uint64_t> Choices(const std::vector<simulation::TraceEvent>& pending) {
    std::erase_if(line_, [&](std::uint64_t lane) {
      return std::ranges::none_of(pending, [&](const auto& event) { return event.info.lane == lane; });
    });
    std::vector<std::uint64_t> faults;
    for (const simulation::TraceEvent& event : pending) {
      if (event.info.kind == simulation::EventKind::kFault) {
        faults.push_back(event.info.lane);
      } else if (std::ranges::find(line_, event.info.lane) == line_.end()) {
        line_.push_back(event.info.lane);
      }
    }
    std::vector<std::uint64_t> lanes = line_;
    if (departures_ == max_departures_ && !lanes.empty()) lanes.resize(1);
    lanes.insert(lanes.end(), faults.begin(), faults.end());
    return lanes;
  }

  const std::size_t max_departures_;
  std::vector<Decision> path_;
  std::vector<std::uint64_t> line_;  // These lanes have an event pending.
  std::size_t depth_ = 0;
  std::size_t departures_ = 0;
  bool has_begun_ = false;
  bool diverged_ = false;
};

}  // namespace grapevine::scenarios
