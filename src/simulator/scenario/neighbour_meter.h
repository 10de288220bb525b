// Checks that Fabric's peers go on after Grapevine's have been removed.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "scenario/meter.h"

namespace grapevine::scenario {

// It does nothing unless the scenario is strict and has models of Fabric's peer that can get blocks by themselves.
class NeighbourMeter final : public Meter {
 public:
  explicit NeighbourMeter(Stage& stage);

  void Happened(const Event& event);
  // Stops Grapevine's peers, orders a block, runs the stage until Fabric's peers have it, and adds the figure
  // `stranded`. Call it after all other figures have been taken.
  void RemoveGrapevine(Figures& figures);

  void Committed(MachineIndex peer, const std::string& channel, std::uint64_t number) override;
  void Look() override;
  void AddTo(Figures& /*figures*/) const override {}

 private:
  Figure FindStranded() const;

  Stage& network_;
  std::vector<MachineIndex> neighbours_;
  base::SteadyTime rivals_until_{};  // Until then, a fault between peers explains a second leader.
  // A Grapevine peer has pulled these blocks although this Fabric sibling was the leader.
  std::set<std::tuple<MachineIndex, std::string, std::uint64_t>> pulled_twice_;
};

}  // namespace grapevine::scenario
