#include "scenario/state_meter.h"

#include <algorithm>

#include "scenario/machines.h"

namespace grapevine::scenario {

template <typename Visit>
void StateMeter::ForEach(Visit visit) const {
  for (const auto& [name, state] : stage_.chains()) {
    if (!state.transactions) continue;
    for (MachineIndex i = 0; i < stage_.machines().size(); ++i) {
      const Stage::Machine& machine = stage_.machines()[i];
      if (!machine.peer || !machine.running) continue;
      if (node::Channel* peer = machine.peer->Find(name)) visit(name, state, i, *peer);
    }
  }
}

StateMeter::Standing StateMeter::StandingOf(const Stage::ChainState& state, node::Channel& peer, bool is_member) {
  Standing standing{.unvalidated = state.chain->height() - peer.committer()->height()};
  if (!is_member || !state.application) return standing;
  std::uint64_t held = 0;
  for (const auto& [collection, use] : peer.private_data()->collections())
    held += collection.first == kBank ? use.held : 0;
  standing.missing = state.application->private_sets() - std::min(held, state.application->private_sets());
  return standing;
}

bool StateMeter::AllIsValidated() const {
  bool all = true;
  ForEach([&](const std::string&, const Stage::ChainState& state, MachineIndex index, node::Channel& peer) {
    if (!all || !stage_.IsReachable(index)) return;
    const Standing standing =
        StandingOf(state, peer, Has(state.private_members, stage_.machines()[index].organization));
    all = standing.unvalidated == 0 && standing.missing == 0;
  });
  return all;
}

void StateMeter::LookClosely() {
  ForEach([&](const std::string& name, const Stage::ChainState& state, MachineIndex index, node::Channel& peer) {
    if (!Has(state.private_members, stage_.machines()[index].organization) &&
        std::ranges::any_of(peer.private_data()->collections(), [](const auto& entry) {
          return entry.first.first == kBank && entry.second.held + entry.second.expired > 0;
        })) {
      strangers_.insert(index);
    }
    if (stage_.machines()[index].is_damaged) return;
    const committer::ValidatedBlocks blocks = peer.committer()->blocks();
    if (blocks.height() == 0 || blocks.state() == nullptr) return;
    const auto verdict = blocks.state()->VerdictOf(blocks.height() - 1);
    if (!verdict || !*verdict) return;
    const auto known = commit_hashes_.try_emplace({name, blocks.height() - 1}, (*verdict)->commit_hash).first;
    if (known->second != (*verdict)->commit_hash) other_states_.insert(index);
  });
}

void StateMeter::AddTo(Figures& figures) const {
  bool is_validated = false;
  Figure unvalidated;
  Figure missing;
  ForEach([&](const std::string&, const Stage::ChainState& state, MachineIndex index, node::Channel& peer) {
    is_validated = true;
    const Stage::Machine& machine = stage_.machines()[index];
    if (!stage_.IsReachable(index)) return;
    const Standing standing = StandingOf(state, peer, Has(state.private_members, machine.organization));
    unvalidated.value += static_cast<std::int64_t>(standing.unvalidated);
    missing.value += static_cast<std::int64_t>(standing.missing);
    if (standing.unvalidated > 0) unvalidated.where = machine.name;
    if (standing.missing > 0) missing.where = machine.name;
  });
  if (!is_validated) return;
  const auto count = [&](const std::set<MachineIndex>& peers) {
    return Figure{.value = static_cast<std::int64_t>(peers.size()),
                  .where = peers.empty() ? "" : stage_.machines()[*peers.begin()].name};
  };
  figures["unjudged"] = unvalidated;
  figures["otherStates"] = count(other_states_);
  if (!stage_.scenario().has_applications()) figures["missingPrivate"] = missing;
  figures["leakedPrivate"] = count(strangers_);
}

}  // namespace grapevine::scenario
