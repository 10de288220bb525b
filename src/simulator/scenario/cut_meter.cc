#include "scenario/cut_meter.h"

namespace grapevine::scenario {

void CutMeter::Look() {
  const auto before = std::exchange(waiting_, {});
  for (const auto& [key, wait] : before)
    longest_.Take(stage_.Now() - kLook - wait.since, stage_.machines()[key.first].name);
  for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
    const Stage::Machine& machine = stage_.machines()[i];
    if (machine.partial_cuts == 0 || machine.obstacles > machine.partial_cuts || !machine.running || !machine.peer) {
      continue;
    }
    has_cuts_ = true;
    for (const auto& [channel, state] : stage_.chains()) {
      if (!Stage::HasMember(state, machine.organization) || machine.left.contains(channel)) continue;
      const std::uint64_t height = machine.peer->height(channel);
      if (height >= stage_.HeightOf(channel)) continue;
      const auto earlier = before.find({i, channel});
      const bool stands_still = earlier != before.end() && earlier->second.height == height;
      waiting_[{i, channel}] = {.height = height, .since = stands_still ? earlier->second.since : stage_.Now()};
    }
  }
}

void CutMeter::AddTo(Figures& figures) const {
  if (!has_cuts_) return;
  Longest longest = longest_;
  Figure& missing = figures["cutMissing"] = {};
  for (const auto& [key, wait] : waiting_) {
    const std::string& name = stage_.machines()[key.first].name;
    longest.Take(stage_.Now() - wait.since, name, /*is_open=*/true);
    missing.value += static_cast<std::int64_t>(stage_.HeightOf(key.second) - wait.height);
    missing.where = name;
  }
  Figure& all_missing = figures["missing"];
  if (all_missing.value == 0) all_missing.where = missing.where;
  all_missing.value += missing.value;
  figures["cutOff"] = longest.figure();
}

}  // namespace grapevine::scenario
