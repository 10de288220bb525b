// What is sent: by whom, how much, and from region to region.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "scenario/meter.h"

namespace grapevine::scenario {

class TrafficMeter final : public Meter {
 public:
  explicit TrafficMeter(const Stage& stage);

  void Begin() override;
  void AddTo(Figures& figures) const override;
  void Ordered(const std::string& channel, std::uint64_t number, std::size_t bytes) override;
  void Sent(MachineIndex from, MachineIndex to, const base::Bytes& message) override;

 private:
  std::uint64_t line_bytes_before_ = 0;
  bool has_begun_ = false;
  std::vector<std::size_t> regions_;  // each machine's region; 0: none
  std::vector<std::uint64_t> sent_;   // bytes of each machine
  std::uint64_t messages_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t between_regions_ = 0;
  std::uint64_t ordered_ = 0;  // bytes of all blocks
};

}  // namespace grapevine::scenario
