#include "scenario/life_meter.h"

#include <algorithm>
#include <utility>

namespace grapevine::scenario {

LifeMeter::LifeMeter(const Stage& stage) : Meter(stage) {
  for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
    if (stage_.machines()[i].joins_later) came_back_[i] = {};
  }
}

bool LifeMeter::AllKnowAll() const {
  const auto& machines = stage_.machines();
  for (const auto& [name, state] : stage_.chains()) {
    std::vector<MachineIndex> members;
    for (MachineIndex i = 0; i < machines.size(); ++i) {
      if (stage_.IsReachable(i) && Stage::HasMember(state, machines[i].organization)) members.push_back(i);
    }
    const bool all = std::ranges::all_of(members, [&](MachineIndex member) {
      return machines[member].peer->gossip().PeersOfChannel(name).size() + 1 >= members.size();
    });
    if (!all) return false;
  }
  return true;
}

void LifeMeter::Reachable(MachineIndex machine, bool reachable) {
  const auto known = came_back_.find(machine);
  if (!reachable || known != came_back_.end()) came_back_[machine] = stage_.Now();
  views_.erase(machine);
  const auto& peer = stage_.machines()[machine].peer;
  if (!reachable || peer == nullptr) return;
  const std::uint64_t counted = false_deaths_;
  LookAt(machine);
  false_deaths_ = counted;  // the deaths so far happened while it was cut off
  // A death may last only a moment, so regular looks would miss it.
  views_[machine].changes = peer->gossip().membership().OnChange([this, machine] { LookAt(machine); });
}

bool LifeMeter::MustBeKnown(MachineIndex peer) const {
  const auto back = came_back_.find(peer);
  return stage_.IsReachable(peer) && (back == came_back_.end() || stage_.Now() - back->second > kLongEnough);
}

void LifeMeter::LookClosely() {
  for (const auto& [index, view] : views_) {
    if (!view.dead.empty()) LookAt(index);
  }
}

void LifeMeter::LookAt(MachineIndex peer) {
  const Stage::Machine& machine = stage_.machines()[peer];
  const auto& membership = machine.peer->gossip().membership();
  View& view = views_[peer];
  const std::set<MachineIndex> before = std::exchange(view.dead, {});
  if (membership.sizes().dead == 0) return;
  std::uint64_t living = 0;
  for (const membership::Member& member : membership.DeadMembers()) {
    const auto dead = stage_.peers().find(member.peer.pki_id);
    if (dead == stage_.peers().end()) continue;
    view.dead.insert(dead->second);
    if (!has_begun_ || !stage_.IsReachable(dead->second)) continue;
    if (!before.contains(dead->second)) ++living;
    if (!MustBeKnown(peer) || !MustBeKnown(dead->second)) continue;
    if (wrongly_dead_.empty()) mistaken_ = peer;
    wrongly_dead_.insert(dead->second);
  }
  // A member that was first heard of as dead has not died here.
  const std::uint64_t deaths = machine.host->metrics().CounterValue("gossip_membership_deaths");
  false_deaths_ += std::min(living, deaths - std::exchange(view.deaths, deaths));
}

void LifeMeter::AddTo(Figures& figures) const {
  figures["falseDeaths"].value = static_cast<std::int64_t>(false_deaths_);
  Figure& figure = figures["presumedDead"];
  figure.value = static_cast<std::int64_t>(wrongly_dead_.size());
  if (!wrongly_dead_.empty()) figure.where = stage_.machines()[mistaken_].name;
}

}  // namespace grapevine::scenario
