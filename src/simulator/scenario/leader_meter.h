// Whether each organisation that elects a leader has one, and only one.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "scenario/meter.h"

namespace grapevine::scenario {

class LeaderMeter final : public Meter {
 public:
  explicit LeaderMeter(const Stage& stage);

  // Whether each organisation that has a running, reachable peer has exactly one leader now.
  bool OneEach() const { return FindWithoutOneLeader().empty(); }
  // Returns the first organisation that has not, or an empty text.
  std::string FindWithoutOneLeader() const;

  void Begin() override;
  void Look() override;
  void AddTo(Figures& figures) const override;

 private:
  // An organisation in a channel.
  struct Electorate {
    const Stage::ChainState& chain;
    std::string channel;
    std::string organization;
    std::vector<MachineIndex> peers{};
    base::SteadyTime one_since{};        // it had one leader then, or nobody who could lead
    base::SteadyTime no_rivals_since{};  // it had one at most
  };

  // How many lead; nothing if nobody could.
  std::optional<std::size_t> CountLeaders(const Electorate& electorate) const;

  std::vector<Electorate> electorates_;
  Longest leaderless_;
  Longest rivals_;
};

}  // namespace grapevine::scenario
