// Whether living peers are taken for dead.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "scenario/meter.h"

namespace grapevine::scenario {

class LifeMeter final : public Meter {
 public:
  explicit LifeMeter(const Stage& stage);

  // Each peer of a channel that runs and reaches the others knows all the others as members. Two models of Fabric's
  // peers need not know each other.
  bool AllKnowAll() const { return FindUnknownMember().empty(); }
  // Names a peer and a member that it does not know, or returns an empty text.
  std::string FindUnknownMember() const;
  // Notes a fault, whose machines are named one by one.
  void Happened(const Event& event);

  void Begin() override { has_begun_ = true; }
  void LookClosely() override;
  void AddTo(Figures& figures) const override;
  void Reachable(MachineIndex machine, bool reachable) override;
  void Sent(MachineIndex from, MachineIndex to, const base::Bytes& message) override;

 private:
  // Long enough that everybody must have heard of it.
  static constexpr base::Duration kLongEnough = std::chrono::minutes(1);

  struct View {
    std::set<MachineIndex> dead;
    std::uint64_t deaths = 0;  // the peer's own count at the last look
    base::Handle changes;
  };

  struct Deaths {
    std::uint64_t of_living = 0;
    std::uint64_t unprovoked = 0;    // part of of_living
    std::uint64_t among_models = 0;  // not part of of_living
  };

  bool AreModels(MachineIndex one, MachineIndex other) const;
  bool MustBeKnown(MachineIndex peer) const;
  bool IsEarlierProcess(MachineIndex peer, std::uint64_t incarnation) const;
  bool IsProvoked(MachineIndex peer, MachineIndex dead) const;
  void LookAt(MachineIndex peer);

  bool has_begun_ = false;
  std::map<MachineIndex, View> views_;  // by reachable peer
  Deaths deaths_;
  std::vector<base::SteadyTime> troubled_until_;        // by machine: a fault explains deaths until then
  std::vector<std::vector<bool>> has_sent_;             // by sender and receiver
  MachineIndex unprovoked_at_ = 0;                      // the last peer that had an unprovoked death
  std::map<MachineIndex, base::SteadyTime> came_back_;  // machines that were away once
  std::set<MachineIndex> wrongly_dead_;
  MachineIndex mistaken_ = 0;  // the first that took a living peer for dead
};

}  // namespace grapevine::scenario
