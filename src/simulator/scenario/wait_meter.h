// Measures how long healthy peers wait for a block that the orderers have, to a second.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "scenario/history.h"
#include "scenario/meter.h"

namespace grapevine::scenario {

// It does nothing unless the scenario bounds one of its figures.
class WaitMeter final : public Meter {
 public:
  explicit WaitMeter(const Stage& stage);

  // Notes a fault, whose machines are named one by one.
  void Happened(const Event& event) { events_.push_back(event); }

  void Begin() override { begun_ = stage_.Now(); }
  void LookClosely() override;
  void Ordered(const std::string& channel, std::uint64_t number, std::size_t bytes) override;
  void AddTo(Figures& figures) const override;

 private:
  // A peer has stayed at one height, below the orderers'.
  struct Wait {
    std::uint64_t height = 0;
    Period period{};
  };
  using Waits = std::map<MachineIndex, std::vector<Wait>>;

  const bool is_wanted_;
  std::optional<base::SteadyTime> begun_;
  base::Duration last_look_{};
  std::vector<Event> events_;
  // These are by channel.
  std::map<std::string, Waits> waits_;
  std::map<std::string, std::vector<ClientHistory::Block>> blocks_;
};

}  // namespace grapevine::scenario
