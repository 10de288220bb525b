#include "scenario/life_meter.h"

#include <algorithm>
#include <array>
#include <utility>

#include "scenario/disturbances.h"
#include "scenario/event_kinds.h"
#include "scenario/machines.h"

namespace grapevine::scenario {

LifeMeter::LifeMeter(const Stage& stage)
    : Meter(stage),
      troubled_until_(stage.machines().size()),
      has_sent_(stage.machines().size(), std::vector<bool>(stage.machines().size())) {
  for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
    if (stage_.machines()[i].joins_later) came_back_[i] = {};
  }
}

std::string LifeMeter::FindUnknownMember() const {
  const auto& machines = stage_.machines();
  for (const auto& [name, state] : stage_.chains()) {
    std::vector<MachineIndex> members;
    for (MachineIndex i = 0; i < machines.size(); ++i) {
      if (stage_.IsReachable(i) && Stage::HasMember(state, machines[i].organization)) members.push_back(i);
    }
    for (const MachineIndex member : members) {
      std::set<wire::PkiId> known;
      for (const auto& other : machines[member].peer->gossip().PeersOfChannel(name)) known.insert(other.peer.pki_id);
      for (const MachineIndex other : members) {
        if (other == member || AreModels(member, other)) continue;
        if (known.contains(machines[other].peer->gossip().Self().pki_id)) continue;
        return machines[member].name + ", which does not know " + machines[other].name;
      }
    }
  }
  return {};
}

bool LifeMeter::AreModels(MachineIndex one, MachineIndex other) const {
  return stage_.machines()[one].models_fabric && stage_.machines()[other].models_fabric;
}

void LifeMeter::Happened(const Event& event) {
  using enum Action;
  if (Has(std::array{kSlowDisk, kFullDisk, kFailingStores, kSlowProcessor, kWithhold, kConfigure, kHostile, kLag,
                     kCrashChaincode},
          event.action))
    return;
  const base::SteadyTime until =
      IsPermanent(event) ? base::SteadyTime::max() : stage_.Now() + event.lasts.value_or(0s) + kLongEnough;
  const std::vector<std::string> affected = TroubledMachines(stage_.scenario(), event);
  for (MachineIndex i = 0; i < troubled_until_.size(); ++i) {
    if (Has(affected, stage_.machines()[i].name)) troubled_until_[i] = std::max(troubled_until_[i], until);
  }
}

void LifeMeter::Sent(MachineIndex from, MachineIndex to, const base::Bytes& /*message*/) {
  if (from != kStranger && to != kStranger) has_sent_[from][to] = true;
}

// A peer that cannot be dialled is out of reach until it has opened a connection itself.
bool LifeMeter::IsProvoked(MachineIndex peer, MachineIndex dead) const {
  return stage_.Now() <= std::max(troubled_until_[peer], troubled_until_[dead]) ||
         (!has_sent_[dead][peer] && !stage_.CanDial(peer, dead));
}

void LifeMeter::Reachable(MachineIndex machine, bool reachable) {
  const auto known = came_back_.find(machine);
  if (!reachable || known != came_back_.end()) came_back_[machine] = stage_.Now();
  views_.erase(machine);
  const auto& peer = stage_.machines()[machine].peer;
  if (!reachable || peer == nullptr) return;
  const Deaths counted = deaths_;
  LookAt(machine);
  deaths_ = counted;  // the deaths so far happened while it was cut off
  // A death may last only a moment, so regular looks would miss it.
  views_[machine].changes = peer->gossip().membership().OnChange([this, machine] { LookAt(machine); });
}

bool LifeMeter::MustBeKnown(MachineIndex peer) const {
  const auto back = came_back_.find(peer);
  return stage_.IsReachable(peer) && (back == came_back_.end() || stage_.Now() - back->second > kLongEnough);
}

// A dial that found a peer's process gone may report that just after its successor has started. That death is a true
// one.
bool LifeMeter::IsEarlierProcess(MachineIndex peer, std::uint64_t incarnation) const {
  const auto back = came_back_.find(peer);
  return back != came_back_.end() && stage_.Now() - back->second <= comm::CommConfig().dial_timeout &&
         incarnation < stage_.machines()[peer].peer->gossip().membership().incarnation();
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
  Deaths found;
  for (const membership::Member& member : membership.DeadMembers()) {
    const auto dead = stage_.peers().find(member.peer.pki_id);
    if (dead == stage_.peers().end()) continue;
    view.dead.insert(dead->second);
    if (!has_begun_ || !stage_.IsReachable(dead->second)) continue;
    const bool is_new = !before.contains(dead->second) && !IsEarlierProcess(dead->second, member.timestamp.incarnation);
    if (AreModels(peer, dead->second)) {
      if (is_new) ++found.among_models;
      continue;
    }
    if (is_new) ++found.of_living;
    if (is_new && !IsProvoked(peer, dead->second)) ++found.unprovoked;
    if (!MustBeKnown(peer) || !MustBeKnown(dead->second)) continue;
    if (wrongly_dead_.empty()) mistaken_ = peer;
    wrongly_dead_.insert(dead->second);
  }
  // A member that was first heard of as dead has not died here.
  const std::uint64_t deaths = machine.host->metrics().CounterValue("gossip_membership_deaths");
  const std::uint64_t died = deaths - std::exchange(view.deaths, deaths);
  deaths_.of_living += std::min(found.of_living, died);
  deaths_.unprovoked += std::min(found.unprovoked, died);
  deaths_.among_models += std::min(found.among_models, died);
  if (std::min(found.unprovoked, died) > 0) unprovoked_at_ = peer;
}

void LifeMeter::AddTo(Figures& figures) const {
  figures["falseDeaths"].value = static_cast<std::int64_t>(deaths_.of_living);
  figures["unprovokedDeaths"].value = static_cast<std::int64_t>(deaths_.unprovoked);
  if (deaths_.unprovoked > 0) figures["unprovokedDeaths"].where = stage_.machines()[unprovoked_at_].name;
  if (std::ranges::any_of(stage_.machines(), &Stage::Machine::models_fabric)) {
    figures["fabricDeaths"].value = static_cast<std::int64_t>(deaths_.among_models);
  }
  Figure& figure = figures["presumedDead"];
  figure.value = static_cast<std::int64_t>(wrongly_dead_.size());
  if (!wrongly_dead_.empty()) figure.where = stage_.machines()[mistaken_].name;
}

}  // namespace grapevine::scenario
