#include "scenario/director.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "scenario/event_kinds.h"
#include "scenario/machines.h"

namespace grapevine::scenario {

using simulation::CrashKind;

namespace {

void SetCost(simulation::Host& host, base::Duration simulation::WorkCosts::* kind, base::Duration cost) {
  simulation::WorkCosts costs = host.options().costs;
  costs.*kind = cost;
  host.SetCosts(costs);
}

// An empty `cost` restores the defaults.
void SetProcessorCost(simulation::Host& host, std::optional<base::Duration> cost) {
  using simulation::WorkCosts;
  for (const auto kind : {&WorkCosts::sign, &WorkCosts::verify, &WorkCosts::identity, &WorkCosts::block}) {
    SetCost(host, kind, cost.value_or(WorkCosts().*kind));
  }
}

base::Task HamperProxy(simulation::Network& network, const simulation::Host& host, Action action) {
  using enum simulation::ProxyState;
  network.SetProxy(host, action == Action::kRefuse ? kRefuses : kSwallows);
  return [&network, &host] { network.SetProxy(host, kForwards); };
}

}  // namespace

Director::Director(Stage& stage, std::uint64_t seed, OnEvent on_event, std::function<void()> happened)
    : stage_(stage), random_(~seed), on_event_(std::move(on_event)), happened_(std::move(happened)) {}

void Director::After(base::Duration delay, base::Task task) {
  ++outstanding_;
  stage_.world().After(delay, lifetime_.Guard([this, task = std::move(task)]() mutable {
    --outstanding_;
    task();
    happened_();
  }));
}

void Director::Begin() {
  begun_ = stage_.Now();
  if (stage_.scenario().load.blocks > 0) After({}, [this] { Order(stage_.scenario().load.blocks); });
  for (const Event& event : stage_.scenario().events) {
    After(event.at, [this, event] { Perform(event); });
  }
}

void Director::Order(std::size_t blocks_left) {
  const Load& load = stage_.scenario().load;
  for (const auto& [name, state] : stage_.chains()) stage_.Order(name, load.bytes);
  if (blocks_left > 1) After(load.every, [this, blocks_left] { Order(blocks_left - 1); });
}

void Director::Perform(Event event) {
  event.at = stage_.Now() - begun_;
  const Targets targets = KindOf(event.action).targets;
  if (targets == Targets::kChannels || targets == Targets::kLink || targets == Targets::kShare) {
    return PerformOn(event, {});
  }
  const std::vector<MachineIndex> machines = stage_.Find(event.who, random_);
  if (event.every == base::Duration::zero()) return PerformOn(event, machines);
  const base::Duration every = std::exchange(event.every, {});
  for (std::size_t i = 0; i < machines.size(); ++i) {
    event.who = {stage_.machines()[machines[i]].name};
    After(every * static_cast<std::int64_t>(i), [this, event] { Perform(event); });
  }
}

void Director::PerformOn(const Event& event, const std::vector<MachineIndex>& machines) {
  const auto names_of = [this](const std::vector<MachineIndex>& chosen) {
    Group names;
    for (const MachineIndex machine : chosen) names.push_back(stage_.machines()[machine].name);
    return names;
  };
  Event happening = event;
  if (!machines.empty()) happening.who = names_of(machines);
  const auto is_named = [this](const std::string& word) { return !Named(stage_.scenario(), {word}).empty(); };
  if (!std::ranges::all_of(event.from, is_named)) happening.from = names_of(stage_.Find(event.from, random_));
  on_event_(happening);
  base::Task end = Strike(happening, machines);
  if (event.lasts && end) After(*event.lasts, std::move(end));
}

base::Task Director::Strike(const Event& event, const std::vector<MachineIndex>& machines) {
  switch (event.action) {
    case Action::kCut: {
      const std::vector<MachineIndex> from = stage_.Find(event.from, random_);
      stage_.Cut(machines, from, true);
      return [this, machines, from] { stage_.Cut(machines, from, false); };
    }
    case Action::kLink:
      return [this, change = stage_.SetLink(event.link)] { stage_.TakeBack(change); };
    case Action::kReset:
      Reset(machines);
      return {};
    case Action::kForget:
      Forget(machines, event.from);
      return {};
    case Action::kHostile:
      return AddHostilePeers(event);
    case Action::kConfigure:
      for (const std::string& channel : event.who) stage_.Configure(channel);
      return {};
    case Action::kLosePrivate:
      for (const std::string& channel : event.who) stage_.LosePrivateValue(channel);
      return {};
    case Action::kUpgrade:
      for (const std::string& channel : event.who) stage_.Upgrade(channel, event.collection);
      return {};
    default:
      break;
  }
  std::vector<base::Task> ends;
  for (const MachineIndex machine : machines) ends.push_back(Hamper(event, machine));
  return [ends = std::move(ends)]() mutable {
    for (base::Task& end : ends) {
      if (end) end();
    }
  };
}

bool Director::IsJoining(MachineIndex index) const {
  const Stage::Machine& machine = stage_.machines()[index];
  return !machine.was_started || std::ranges::any_of(stage_.chains(), [&](const auto& chain) {
    return Stage::HasMember(chain.second, machine.organization) && machine.peer->height(chain.first) == 0;
  });
}

base::Task Director::Hamper(const Event& event, MachineIndex index) {
  simulation::Host& host = *stage_.machines()[index].host;
  const auto starts = [this, index] {
    if (stage_.machines()[index].was_started) stage_.Start(index);  // else it joins later
  };
  switch (event.action) {
    case Action::kJoin:
      stage_.Join(index);
      return {};
    case Action::kStop:
    case Action::kRestart:
      stage_.Stop(index);
      return starts;
    case Action::kDrain:
      stage_.Drain(index);
      return starts;
    case Action::kCrash:
      stage_.Stop(index, CrashKind::kProcess);
      return starts;
    case Action::kMove:
      stage_.world().network().AbandonMachine(host);
      [[fallthrough]];
    case Action::kPowerLoss:
      stage_.Stop(index, CrashKind::kMachine);
      return starts;
    case Action::kRefuse:
    case Action::kSwallow:
      return HamperProxy(stage_.world().network(), host, event.action);
    case Action::kFreeze:
      stage_.Freeze(index, true);
      return [this, index] { stage_.Freeze(index, false); };
    case Action::kSlowDisk:
      SetCost(host, &simulation::WorkCosts::disk, event.by);
      return [&host, cost = stage_.machines()[index].disk_cost] { SetCost(host, &simulation::WorkCosts::disk, cost); };
    case Action::kSlowProcessor:
      SetProcessorCost(host, event.by);
      return [&host] { SetProcessorCost(host, std::nullopt); };
    case Action::kFullDisk:
    case Action::kReadOnlyStart:
    case Action::kFailingStores:
      return HamperDisk(event.action, index);
    case Action::kLostVolume:
      stage_.LoseVolume(index);
      return starts;
    case Action::kSlowReader:
      host.SetReadInterval(event.by);
      return [&host] { host.SetReadInterval({}); };
    case Action::kClock:
      host.SetWallOffset(event.by);
      return [&host] { host.SetWallOffset({}); };
    case Action::kWithhold:
      stage_.Withhold(index, true);
      return [this, index] { stage_.Withhold(index, false); };
    default:
      return HamperServing(event, index);
  }
}

base::Task Director::HamperDisk(Action action, MachineIndex index) {
  if (IsJoining(index)) return {};  // An operator joins no channel with a faulty disk.
  simulation::SimulatedDisk& disk = stage_.machines()[index].peer->disk();
  if (action == Action::kFullDisk) {
    disk.SetCapacity(0);
    return [&disk] { disk.SetCapacity(std::numeric_limits<std::uint64_t>::max()); };
  }
  if (action == Action::kFailingStores) {
    disk.SetIndexesFailing(true);
    return [&disk] { disk.SetIndexesFailing(false); };
  }
  stage_.Stop(index, CrashKind::kProcess);
  disk.SetReadOnly(true);
  stage_.Start(index);
  return [&disk] { disk.SetReadOnly(false); };
}

base::Task Director::HamperServing(const Event& event, MachineIndex index) {
  simulation::Host& host = *stage_.machines()[index].host;
  switch (event.action) {
    case Action::kLeave:
      stage_.SetJoined(index, event.channel, false);
      return [this, index, channel = event.channel] { stage_.SetJoined(index, channel, true); };
    case Action::kLag:
      SetCost(host, &simulation::WorkCosts::validation_delay, event.by);
      return [&host] { SetCost(host, &simulation::WorkCosts::validation_delay, {}); };
    case Action::kCrashChaincode:
      stage_.machines()[index].chaincode->CrashUntil(stage_.Now() + event.lasts.value_or(0s));
      return {};
    case Action::kDamage:
      stage_.SetDamaged(index, true);
      return [this, index] { stage_.SetDamaged(index, false); };
    default:
      return {};
  }
}

void Director::Reset(const std::vector<MachineIndex>& machines) {
  for (const MachineIndex machine : machines) {
    for (const Stage::Machine& other : stage_.machines()) {
      simulation::Host& host = *stage_.machines()[machine].host;
      if (&host != other.host) stage_.world().network().ResetConnections(host, *other.host);
    }
  }
}

void Director::Forget(const std::vector<MachineIndex>& machines, const Group& from) {
  simulation::Network& network = stage_.world().network();
  const std::vector<MachineIndex> others = stage_.Find(from, random_);
  for (const MachineIndex machine : machines) {
    const simulation::Host& host = *stage_.machines()[machine].host;
    if (from.empty()) network.ForgetConnections(host);
    for (const MachineIndex other : others) network.ForgetConnections(host, *stage_.machines()[other].host);
  }
}

// Adds the given number of hostile peers, or as many as make up the given share of all peers.
base::Task Director::AddHostilePeers(const Event& event) {
  constexpr std::size_t kHundred = 100;
  const Meaning meaning = Understand(stage_.scenario(), event.who.front()).value();
  std::size_t count = meaning.count;
  if (meaning.percent) {
    const auto honest = static_cast<std::size_t>(
        std::ranges::count_if(stage_.machines(), [](const auto& machine) { return machine.peer && machine.running; }));
    count = (honest * meaning.count + kHundred - meaning.count - 1) / (kHundred - meaning.count);
  }
  auto peers = std::make_shared<std::vector<std::unique_ptr<HostilePeer>>>();
  const auto& organizations = stage_.scenario().organizations;
  for (std::size_t i = 0; i < count; ++i) {
    const std::string& organization = organizations[hostile_peers_ % organizations.size()].name;
    const std::string name = "hostile" + std::to_string(hostile_peers_++) + "." + organization;
    peers->push_back(std::make_unique<HostilePeer>(stage_, organization, name));
  }
  hostile_.push_back(peers);
  return [peers] { peers->clear(); };
}

}  // namespace grapevine::scenario
