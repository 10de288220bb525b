#include "scenario/leader_meter.h"

#include <algorithm>
#include <utility>

#include "scenario/machines.h"

namespace grapevine::scenario {

LeaderMeter::LeaderMeter(const Stage& stage) : Meter(stage) {
  for (const auto& [name, state] : stage_.chains()) {
    for (const Organization& organization : stage_.scenario().organizations) {
      if (!Has(state.description->organizations, organization.name)) continue;
      Electorate electorate{.chain = state, .channel = name, .organization = organization.name};
      for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
        const Stage::Machine& machine = stage_.machines()[i];
        if (machine.elects && machine.organization == organization.name) electorate.peers.push_back(i);
      }
      if (!electorate.peers.empty()) electorates_.push_back(std::move(electorate));
    }
  }
}

std::optional<std::size_t> LeaderMeter::CountLeaders(const Electorate& electorate) const {
  std::optional<std::size_t> leaders;
  for (const MachineIndex peer : electorate.peers) {
    if (!stage_.IsReachable(peer)) continue;
    leaders = leaders.value_or(0) + (stage_.machines()[peer].peer->Leads(electorate.channel) ? 1 : 0);
  }
  return leaders == 1U || Stage::HasMember(electorate.chain, electorate.organization) ? leaders : std::nullopt;
}

std::string LeaderMeter::FindWithoutOneLeader() const {
  const auto found = std::ranges::find_if(
      electorates_, [this](const Electorate& electorate) { return CountLeaders(electorate).value_or(1) != 1; });
  return found == electorates_.end() ? "" : found->organization;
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
