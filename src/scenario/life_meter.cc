#include "scenario/life_meter.h"

#include <algorithm>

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
}

bool LifeMeter::MustBeKnown(MachineIndex peer) const {
  const auto back = came_back_.find(peer);
  return stage_.IsReachable(peer) && (back == came_back_.end() || stage_.Now() - back->second > kLongEnough);
}

void LifeMeter::LookClosely() {
  for (const auto& [id, index] : stage_.peers()) {
    if (!MustBeKnown(index)) continue;
    const auto& membership = stage_.machines()[index].peer->gossip().membership();
    if (membership.sizes().dead == 0) continue;
    for (const membership::Member& member : membership.DeadMembers()) {
      const auto dead = stage_.peers().find(member.peer.pki_id);
      if (dead == stage_.peers().end() || !MustBeKnown(dead->second)) continue;
      if (wrongly_dead_.empty()) mistaken_ = index;
      wrongly_dead_.insert(dead->second);
    }
  }
}

void LifeMeter::AddTo(Figures& figures) const {
  Figure& figure = figures["presumedDead"];
  figure.value = static_cast<std::int64_t>(wrongly_dead_.size());
  if (!wrongly_dead_.empty()) figure.where = stage_.machines()[mistaken_].name;
}

}  // namespace grapevine::scenario
