#include "scenario/leader_meter.h"

#include <algorithm>

#include "scenario/machines.h"

namespace grapevine::scenario {

LeaderMeter::LeaderMeter(const Stage& stage) : Meter(stage) {
  for (const auto& [name, state] : stage_.chains()) {
    for (const Organization& organization : stage_.scenario().organizations) {
      if (organization.supply != Supply::kLeader || !Has(state.description->organizations, organization.name)) continue;
      electorates_.push_back({.chain = state, .channel = name, .organization = organization.name});
    }
  }
}

std::optional<std::size_t> LeaderMeter::CountLeaders(const Electorate& electorate) const {
  if (!Stage::HasMember(electorate.chain, electorate.organization)) return std::nullopt;
  const auto& machines = stage_.machines();
  bool is_anybody_there = false;
  for (MachineIndex i = 0; i < machines.size(); ++i) {
    is_anybody_there |= machines[i].organization == electorate.organization && stage_.IsReachable(i);
  }
  if (!is_anybody_there) return std::nullopt;
  const std::vector<MachineIndex> leaders = stage_.Leaders(electorate.organization, electorate.channel);
  return static_cast<std::size_t>(
      std::ranges::count_if(leaders, [this](MachineIndex leader) { return stage_.IsReachable(leader); }));
}

bool LeaderMeter::OneEach() const {
  return std::ranges::all_of(
      electorates_, [this](const Electorate& electorate) { return CountLeaders(electorate).value_or(1) == 1; });
}

void LeaderMeter::Begin() {
  for (Electorate& electorate : electorates_) electorate.one_since = electorate.no_rivals_since = stage_.Now();
}

void LeaderMeter::Look() {
  const base::SteadyTime now = stage_.Now();
  for (Electorate& electorate : electorates_) {
    const std::size_t leaders = CountLeaders(electorate).value_or(1);
    if (leaders > 0) {
      if (now - electorate.one_since > kLook) leaderless_.Take(now - electorate.one_since, electorate.organization);
      electorate.one_since = now;
    }
    if (leaders < 2) {
      if (now - electorate.no_rivals_since > kLook) {
        rivals_.Take(now - electorate.no_rivals_since, electorate.organization);
      }
      electorate.no_rivals_since = now;
    }
  }
}

void LeaderMeter::AddTo(Figures& figures) const {
  Longest leaderless = leaderless_;
  Longest rivals = rivals_;
  const base::SteadyTime now = stage_.Now();
  for (const Electorate& electorate : electorates_) {
    if (now - electorate.one_since > kLook) {
      leaderless.Take(now - electorate.one_since, electorate.organization, true);
    }
    if (now - electorate.no_rivals_since > kLook) {
      rivals.Take(now - electorate.no_rivals_since, electorate.organization, true);
    }
  }
  if (electorates_.empty()) return;
  figures["leaderless"] = leaderless.figure();
  figures["rivals"] = rivals.figure();
}

}  // namespace grapevine::scenario
