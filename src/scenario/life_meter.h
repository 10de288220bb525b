// Whether living peers are taken for dead.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "scenario/meter.h"

namespace grapevine::scenario {

class LifeMeter final : public Meter {
 public:
  explicit LifeMeter(const Stage& stage);

  // Each peer of a channel that runs and reaches the others knows all the others as members.
  bool AllKnowAll() const;

  void Begin() override { has_begun_ = true; }
  void LookClosely() override;
  void AddTo(Figures& figures) const override;
  void Reachable(MachineIndex machine, bool reachable) override;

 private:
  // Long enough that everybody must have heard of it.
  static constexpr base::Duration kLongEnough = std::chrono::minutes(1);

  struct View {
    std::set<MachineIndex> dead;
    std::uint64_t deaths = 0;  // the peer's own count at the last look
    base::Handle changes;
  };

  bool MustBeKnown(MachineIndex peer) const;
  void LookAt(MachineIndex peer);

  bool has_begun_ = false;
  std::map<MachineIndex, View> views_;  // by reachable peer
  std::uint64_t false_deaths_ = 0;
  std::map<MachineIndex, base::SteadyTime> came_back_;  // machines that were away once
  std::set<MachineIndex> wrongly_dead_;
  MachineIndex mistaken_ = 0;  // the first that took a living peer for dead
};

}  // namespace grapevine::scenario
