// Measures how long the other peers go on listing a peer whose process has ended.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "scenario/meter.h"

namespace grapevine::scenario {

class DetectionMeter final : public Meter {
 public:
  using Meter::Meter;

  void Reachable(MachineIndex machine, bool reachable) override;
  void Look() override;
  void AddTo(Figures& figures) const override;

 private:
  struct Absence {
    base::SteadyTime since{};
    std::set<MachineIndex> witnesses;  // They listed the peer when it ended, and have been reachable ever since.
    std::optional<base::Duration> first{};
    Figure last{.is_open = true};  // It is open while a witness lists the peer.
  };

  bool Lists(MachineIndex witness, MachineIndex peer) const;
  void Count(const Absence& absence, Longest& first, Longest& last) const;

  std::map<MachineIndex, Absence> absences_;
  Longest first_;  // These two have the absences that are no longer watched.
  Longest last_;
};

}  // namespace grapevine::scenario
