#include "scenario/wait_meter.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "scenario/disturbances.h"
#include "scenario/supply_gaps.h"

namespace grapevine::scenario {
namespace {

constexpr char kPullerWait[] = "pullerWait";
constexpr char kFollowerWait[] = "followerWait";

}  // namespace

WaitMeter::WaitMeter(const Stage& stage)
    : Meter(stage), is_wanted_(std::ranges::any_of(stage.scenario().expectations, [](const Expectation& one) {
        return one.figure == kPullerWait || one.figure == kFollowerWait;
      })) {}

void WaitMeter::LookClosely() {
  if (!is_wanted_ || !begun_) return;
  const base::Duration now = stage_.Now() - *begun_;
  const base::Duration before = std::exchange(last_look_, now);
  for (const auto& [channel, state] : stage_.chains()) {
    for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
      const Stage::Machine& machine = stage_.machines()[i];
      if (!machine.peer || !machine.running || !Stage::HasMember(state, machine.organization)) continue;
      const std::uint64_t height = machine.peer->height(channel);
      if (height >= stage_.HeightOf(channel)) continue;
      std::vector<Wait>& waits = waits_[channel][i];
      if (waits.empty() || waits.back().height != height || waits.back().period.until != before) {
        waits.push_back({height, {now, now}});
      }
      waits.back().period.until = now;
    }
  }
}

void WaitMeter::Ordered(const std::string& channel, std::uint64_t, std::size_t) {
  if (is_wanted_ && begun_) blocks_[channel].push_back({.time = stage_.Now() - *begun_});
}

void WaitMeter::AddTo(Figures& figures) const {
  if (!is_wanted_) return;
  Longest pullers;
  Longest followers;
  for (const auto& [channel, peers] : waits_) {
    ClientHistory history = DescribeChannel(stage_.scenario(), *stage_.chains().at(channel).description);
    if (blocks_.contains(channel)) history.blocks = blocks_.at(channel);
    for (const Event& event : events_) {
      std::ranges::move(DisturbancesOf(stage_.scenario(), event, channel), std::back_inserter(history.disturbances));
    }
    for (const auto& [index, waits] : peers) {
      const std::string& name = stage_.machines()[index].name;
      Longest& longest = history.peers.at(name).follows ? followers : pullers;
      for (const Wait& wait : waits) {
        if ((wait.period.until - wait.period.from).count() <= longest.figure().value) continue;
        longest.Take(HealthyPartOf(history, name, wait.period), name);
      }
    }
  }
  figures[kPullerWait] = pullers.figure();
  figures[kFollowerWait] = followers.figure();
}

}  // namespace grapevine::scenario
