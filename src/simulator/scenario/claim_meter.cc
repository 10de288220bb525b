#include "scenario/claim_meter.h"

#include <algorithm>

namespace grapevine::scenario {

void ClaimMeter::Committed(MachineIndex peer, const std::string& channel, std::uint64_t number) {
  std::uint64_t& height = heights_[{channel, peer}];
  height = std::max(height, number + 1);
}

// A peer that is stopped while it writes has the blocks when it is back, and nobody was told.
void ClaimMeter::Look() {
  for (const auto& [channel, state] : stage_.chains()) {
    for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
      const Stage::Machine& machine = stage_.machines()[i];
      if (!machine.peer || !machine.running) continue;
      std::uint64_t& height = heights_[{channel, i}];
      height = std::max(height, machine.peer->height(channel));
    }
  }
}

void ClaimMeter::LookClosely() {
  const std::size_t machines = stage_.machines().size();
  for (std::size_t i = 0; i < std::min(machines, 1 + kMostClaims / machines); ++i) {
    LookAt(next_listener_);
    next_listener_ = (next_listener_ + 1) % machines;
  }
}

void ClaimMeter::LookAt(MachineIndex listener) {
  const Stage::Machine& machine = stage_.machines()[listener];
  if (!machine.peer || !machine.running) return;
  for (const auto& [channel, state] : stage_.chains()) {
    if (machine.peer->Find(channel) == nullptr) continue;
    for (const channel::ChannelMember& member : machine.peer->gossip().PeersOfChannel(channel)) {
      const auto known = stage_.peers().find(member.peer.pki_id);
      if (known == stage_.peers().end()) continue;  // a hostile one
      const auto height = heights_.find({channel, known->second});
      const std::uint64_t durable = height == heights_.end() ? 1 : std::max<std::uint64_t>(1, height->second);
      if (member.properties.ledger_height > durable) wrong_.emplace(known->second, listener);
    }
  }
}

void ClaimMeter::AddTo(Figures& figures) const {
  Figure& figure = figures["falseClaims"];
  figure.value = static_cast<std::int64_t>(wrong_.size());
  if (!wrong_.empty()) figure.where = stage_.machines()[wrong_.begin()->first].name;
}

}  // namespace grapevine::scenario
