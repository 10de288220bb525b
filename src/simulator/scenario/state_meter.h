// Whether peers that validate transactions come to the same state, and whether private data is where it belongs and
// nowhere else.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "scenario/meter.h"

namespace grapevine::scenario {

class StateMeter final : public Meter {
 public:
  using Meter::Meter;

  // Every peer that runs and reaches the others has validated every block, and has the private data that it should
  // have.
  bool AllIsValidated() const;

  void LookClosely() override;
  void AddTo(Figures& figures) const override;

 private:
  struct Standing {
    std::uint64_t unvalidated = 0;  // blocks
    std::uint64_t missing = 0;      // private sets
  };
  static Standing StandingOf(const Stage::ChainState& state, node::Channel& peer, bool is_member);
  // Visits each peer in each channel whose transactions are validated.
  template <typename Visit>
  void ForEach(Visit visit) const;

  std::map<std::pair<std::string, std::uint64_t>, std::string> commit_hashes_;  // by block: as the first peer had it
  std::set<MachineIndex> other_states_;
  std::set<MachineIndex> strangers_;  // had private data of others
};

}  // namespace grapevine::scenario
