#include "scenario/block_meter.h"

#include <algorithm>
#include <utility>

#include "ledger/block.h"
#include "scenario/machines.h"

namespace grapevine::scenario {

BlockMeter::BlockMeter(const Stage& stage) : Meter(stage) {
  for (const auto& [name, state] : stage_.chains()) {
    for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
      if (Has(state.description->organizations, stage_.machines()[i].organization)) followers_[{name, i}] = {};
    }
  }
}

void BlockMeter::Begin() {
  has_begun_ = true;
  for (const auto& [name, state] : stage_.chains()) first_[name] = state.chain->height();
  for (auto& [key, follower] : followers_) {
    if (follower.reachable) Come(key.first, key.second, follower);
  }
  Mark();
}

void BlockMeter::Mark() {
  marked_ = stage_.Now();
  LookWhetherComplete();
}

void BlockMeter::Come(const std::string& channel, MachineIndex peer, Follower& follower) {
  const base::SteadyTime now = stage_.Now();
  follower.reachable = true;
  const std::uint64_t had = std::max({follower.height, follower.unopened, std::uint64_t{1}});  // It is given block 0.
  const std::uint64_t height = stage_.machines()[peer].peer->height(channel);
  follower.height = std::max<std::uint64_t>(1, height);
  follower.unopened = height == 0 ? had : 0;
  if (height > 0 && height < had) {
    lost_.value += static_cast<std::int64_t>(had - follower.height);
    lost_.where = stage_.machines()[peer].name;
  }
  CheckChain(channel, peer);
  follower.came = follower.moved = now;
  follower.wanted = stage_.HeightOf(channel);
  follower.current_since.reset();
  if (follower.height >= follower.wanted) follower.current_since = now;
}

void BlockMeter::Look() {
  for (auto& [key, follower] : followers_) {
    if (follower.unopened == 0 || !follower.reachable) continue;
    const std::uint64_t height = stage_.machines()[key.second].peer->height(key.first);
    if (height == 0) continue;
    if (height != follower.height || height < follower.unopened) Come(key.first, key.second, follower);
    follower.unopened = 0;
    LookWhetherComplete();
  }
}

void BlockMeter::LostVolume(MachineIndex peer) {
  for (auto& [key, follower] : followers_) {
    if (key.second == peer) follower.height = follower.unopened = 0;
  }
}

void BlockMeter::CheckChain(const std::string& channel, MachineIndex peer) {
  const simulation::NodePeer& node = *stage_.machines()[peer].peer;
  const std::uint64_t height = node.height(channel);
  if (height == 0) return;
  const simulation::OrderedChain& chain = *stage_.chains().at(channel).chain;
  const bool is_right = height <= chain.height() && ledger::ParseBlock(chain.block(height - 1))->header.Hash().view() ==
                                                        node.ledger(channel).current_hash();
  if (!is_right) wrong_chains_.insert(peer);
}

void BlockMeter::SetReachable(const std::string& channel, MachineIndex peer, bool reachable) {
  Follower& follower = followers_.at({channel, peer});
  if (reachable && !stage_.machines()[peer].left.contains(channel)) return Come(channel, peer, follower);
  if (has_begun_) stand_still_.Take(StoodStill(channel, follower), stage_.machines()[peer].name);
  follower.reachable = false;
  follower.current_since.reset();
}

void BlockMeter::Reachable(MachineIndex machine, bool reachable) {
  for (const auto& [key, follower] : followers_) {
    if (key.second == machine) SetReachable(key.first, machine, reachable);
  }
  LookWhetherComplete();
}

void BlockMeter::ChangedChannels(MachineIndex peer, const std::string& channel) {
  SetReachable(channel, peer, stage_.IsReachable(peer));
  LookWhetherComplete();
}

const BlockMeter::Block* BlockMeter::Find(const std::string& channel, std::uint64_t number) const {
  const auto blocks = blocks_.find(channel);
  if (blocks == blocks_.end() || number < first_.at(channel)) return nullptr;
  const std::uint64_t index = number - first_.at(channel);
  return index < blocks->second.size() ? &blocks->second[index] : nullptr;
}

base::Duration BlockMeter::StoodStill(const std::string& channel, const Follower& follower) const {
  if (!follower.reachable || follower.height >= stage_.HeightOf(channel)) return {};
  const Block* next = Find(channel, follower.height);
  return stage_.Now() - std::max(follower.moved, next == nullptr ? follower.moved : next->ordered);
}

void BlockMeter::Ordered(const std::string& channel, std::uint64_t, std::size_t) {
  if (has_begun_) blocks_[channel].push_back({.ordered = stage_.Now()});
  complete_since_.reset();
  marked_ = stage_.Now();
}

void BlockMeter::Committed(MachineIndex peer, const std::string& channel, std::uint64_t number) {
  Follower& follower = followers_.at({channel, peer});
  const std::string& name = stage_.machines()[peer].name;
  const base::SteadyTime now = stage_.Now();
  if (has_begun_) stand_still_.Take(StoodStill(channel, follower), name);
  follower.height = number + 1;
  follower.moved = now;
  if (stage_.machines()[peer].peer->height(channel) == follower.height) CheckChain(channel, peer);  // last of a group
  if (!has_begun_ || !follower.reachable) return;
  const Block* found = Find(channel, number);
  if (found != nullptr && follower.current_since && *follower.current_since <= found->ordered) {
    Block& block = blocks_.at(channel)[number - first_.at(channel)];
    block.slowest = std::max(block.slowest.value_or(base::Duration::zero()), now - block.ordered);
  }
  if (!follower.current_since && follower.height >= follower.wanted) {
    follower.current_since = now;
    come_back_.Take(now - follower.came, name);
  }
  if (follower.height == stage_.HeightOf(channel)) LookWhetherComplete();
}

bool BlockMeter::AllHaveAll() const {
  return std::ranges::all_of(followers_, [this](const auto& entry) {
    return !entry.second.reachable || entry.second.height == stage_.HeightOf(entry.first.first);
  });
}

void BlockMeter::LookWhetherComplete() {
  if (!AllHaveAll()) {
    complete_since_.reset();
  } else if (!complete_since_) {
    complete_since_ = stage_.Now();
  }
}

void BlockMeter::AddDelays(Figures& figures) const {
  constexpr std::size_t kHundred = 100;
  struct Delay {
    base::Duration time;
    bool is_open;
    std::string where;
  };
  std::vector<Delay> delays;
  for (const auto& [channel, blocks] : blocks_) {
    for (std::size_t i = 0; i < blocks.size(); ++i) {
      const std::uint64_t number = first_.at(channel) + i;
      const auto lacks = std::ranges::find_if(followers_, [&](const auto& entry) {
        const auto& [key, follower] = entry;
        return key.first == channel && follower.current_since && *follower.current_since <= blocks[i].ordered &&
               follower.height <= number;
      });
      if (lacks != followers_.end()) {
        delays.push_back({stage_.Now() - blocks[i].ordered, true, stage_.machines()[lacks->first.second].name});
      } else if (blocks[i].slowest) {
        delays.push_back({*blocks[i].slowest, false, {}});
      }
    }
  }
  if (delays.empty()) return;
  std::ranges::sort(delays, {}, &Delay::time);
  const auto add = [&](const char* name, std::size_t percent) {
    const Delay& delay = delays[(delays.size() - 1) * percent / kHundred];
    figures[name] = {.value = delay.time.count(), .is_open = delay.is_open, .where = delay.where};
  };
  add("block", 50);
  add("block99", 99);
  add("blockSlowest", kHundred);
}

void BlockMeter::AddTo(Figures& figures) const {
  AddDelays(figures);
  Longest stand_still = stand_still_;
  Longest come_back = come_back_;
  Figure missing;
  Figure wrong;
  for (const auto& [key, follower] : followers_) {
    const auto& [channel, index] = key;
    const Stage::Machine& machine = stage_.machines()[index];
    stand_still.Take(StoodStill(channel, follower), machine.name, true);
    if (follower.reachable && !follower.current_since) {
      come_back.Take(stage_.Now() - follower.came, machine.name, true);
    }
    if (follower.reachable && follower.height < stage_.HeightOf(channel)) {
      missing.value += static_cast<std::int64_t>(stage_.HeightOf(channel) - follower.height);
      missing.where = machine.name;
    }
  }
  for (const MachineIndex index : wrong_chains_) {
    ++wrong.value;
    wrong.where = stage_.machines()[index].name;
  }
  figures["standStill"] = stand_still.figure();
  figures["comeBack"] = come_back.figure();
  figures["missing"] = missing;
  figures["wrongChains"] = wrong;
  figures["lost"] = lost_;
  const base::SteadyTime until = complete_since_.value_or(stage_.Now());
  figures["catchUp"] = {.value = std::max(until - marked_, base::Duration::zero()).count(),
                        .is_open = !complete_since_,
                        .where = missing.where};
}

}  // namespace grapevine::scenario
