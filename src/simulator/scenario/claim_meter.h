// Whether peers tell others only of blocks that they have.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "scenario/meter.h"

namespace grapevine::scenario {

class ClaimMeter final : public Meter {
 public:
  using Meter::Meter;

  void Look() override;
  void LookClosely() override;
  void AddTo(Figures& figures) const override;
  void Committed(MachineIndex peer, const std::string& channel, std::uint64_t number) override;

 private:
  static constexpr std::size_t kMostClaims = 100;  // looked at each time, so that large networks stay quick

  void LookAt(MachineIndex listener);

  std::map<std::pair<std::string, MachineIndex>, std::uint64_t> heights_;  // the greatest that were durable; 1 at first
  MachineIndex next_listener_ = 0;
  std::map<MachineIndex, MachineIndex> wrong_;  // and the first whom it told
};

}  // namespace grapevine::scenario
