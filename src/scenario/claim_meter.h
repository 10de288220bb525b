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
  // `stage` must outlive it.
  explicit ClaimMeter(const Stage& stage);

  void Look() override;
  void AddTo(Figures& figures) const override;
  void Committed(MachineIndex peer, const std::string& channel, std::uint64_t number) override;

 private:
  static constexpr std::size_t kLooksApart = 10;
  static constexpr std::size_t kMostClaims = 100;  // looked at each time, so that large networks stay quick

  void TakeHeights();
  void LookAt(MachineIndex listener);

  const Stage& stage_;
  std::map<wire::PkiId, MachineIndex> peers_;
  std::map<std::pair<std::string, MachineIndex>, std::uint64_t> heights_;  // the greatest that were durable; 1 at first
  std::size_t looks_ = 0;
  MachineIndex next_listener_ = 0;
  std::map<MachineIndex, MachineIndex> wrong_;  // and the first whom it told
};

}  // namespace grapevine::scenario
