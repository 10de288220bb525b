// Whether living peers are taken for dead.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "scenario/meter.h"

namespace grapevine::scenario {

class LifeMeter final : public Meter {
 public:
  // `stage` must outlive it.
  explicit LifeMeter(const Stage& stage);

  // Each peer of a channel that runs and reaches the others knows all the others as members.
  bool AllKnowAll() const;

  void Look() override;
  void AddTo(Figures& figures) const override;
  void Reachable(MachineIndex machine, bool reachable) override;

 private:
  // Long enough that everybody must have heard of it.
  static constexpr base::Duration kLongEnough = std::chrono::minutes(1);
  static constexpr std::size_t kLooksApart = 10;

  bool MustBeKnown(MachineIndex peer) const;

  const Stage& stage_;
  std::size_t looks_ = 0;
  std::map<wire::PkiId, MachineIndex> peers_;
  std::map<MachineIndex, base::SteadyTime> came_back_;  // machines that were away once
  std::set<MachineIndex> wrongly_dead_;
  MachineIndex mistaken_ = 0;  // the first that took a living peer for dead
};

}  // namespace grapevine::scenario
