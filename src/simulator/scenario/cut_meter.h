// Measures the running peers that are cut off from some machines only. They still serve their clients, so they need the
// blocks; BlockMeter measures only the peers that reach all machines.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "scenario/meter.h"

namespace grapevine::scenario {

class CutMeter final : public Meter {
 public:
  using Meter::Meter;

  bool AllHaveAll() const { return waiting_.empty(); }

  void Look() override;
  void AddTo(Figures& figures) const override;

 private:
  struct Wait {
    std::uint64_t height = 0;
    base::SteadyTime since{};
  };

  std::map<std::pair<MachineIndex, std::string>, Wait> waiting_;  // has each peer and channel that lacks blocks
  Longest longest_;
  bool has_cuts_ = false;
};

}  // namespace grapevine::scenario
