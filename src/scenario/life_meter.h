// Whether living peers are taken for dead.
#pragma once

#include <map>
#include <set>

#include "scenario/meter.h"

namespace grapevine::scenario {

class LifeMeter final : public Meter {
 public:
  explicit LifeMeter(const Stage& stage);

  // Each peer of a channel that runs and reaches the others knows all the others as members.
  bool AllKnowAll() const;

  void LookClosely() override;
  void AddTo(Figures& figures) const override;
  void Reachable(MachineIndex machine, bool reachable) override;

 private:
  // Long enough that everybody must have heard of it.
  static constexpr base::Duration kLongEnough = std::chrono::minutes(1);

  bool MustBeKnown(MachineIndex peer) const;

  std::map<MachineIndex, base::SteadyTime> came_back_;  // machines that were away once
  std::set<MachineIndex> wrongly_dead_;
  MachineIndex mistaken_ = 0;  // the first that took a living peer for dead
};

}  // namespace grapevine::scenario
