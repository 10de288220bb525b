// The links of a stage.
#include <algorithm>

#include "scenario/machines.h"
#include "scenario/stage.h"

namespace grapevine::scenario {
namespace {

constexpr base::Duration kShortestRetransmission = 200ms;  // Linux's minimum

void Change(simulation::LinkModel& model, const Link& link) {
  if (link.latency) {
    model.latency_min = *link.latency;
    model.latency_max = *link.latency + *link.latency / 10;
    model.retransmission = std::max(kShortestRetransmission, 3 * *link.latency);
  }
  if (link.jitter) model.latency_max = model.latency_min + *link.jitter;
  if (link.bytes_per_second) model.bytes_per_second = *link.bytes_per_second;
  if (link.loss_per_million) model.loss_per_million = *link.loss_per_million;
}

}  // namespace

bool Stage::LinkChange::Covers(MachineIndex from, MachineIndex to) const {
  if (is_one_way) return groups[0][from] && groups[1][to];
  for (std::size_t i = 0; i < groups.size(); ++i) {
    for (std::size_t k = 0; k < groups.size(); ++k) {
      if (i != k && groups[i][from] && groups[k][to]) return true;
    }
  }
  return false;
}

std::uint64_t Stage::SetLink(const Link& link) {
  LinkChange change{.link = link, .is_one_way = !link.from.empty(), .groups = {}};
  const auto add = [&](const Group& group) {
    std::vector<bool>& members = change.groups.emplace_back(machines_.size());
    for (const std::string& name : Named(scenario_, group)) members[by_name_.at(name)] = true;
  };
  std::ranges::for_each(link.between, add);
  if (change.is_one_way) {
    add(link.from);
    add(link.to);
  }
  const auto added = link_changes_.emplace(next_link_change_++, std::move(change)).first;
  RenewLinks(added->second);
  return added->first;
}

void Stage::TakeBack(std::uint64_t link_change) {
  const auto ended = link_changes_.extract(link_change);
  RenewLinks(ended.mapped());
}

void Stage::RenewLinks(const LinkChange& changed) {
  const std::size_t count = machines_.size();
  own_links_.resize(count * count);
  if (changed.is_everywhere()) {
    simulation::LinkModel model;
    for (const auto& [id, change] : link_changes_) {
      if (change.is_everywhere()) Change(model, change.link);
    }
    world_.network().SetDefaultLink(model);
  }
  for (MachineIndex from = 0; from < count; ++from) {
    for (MachineIndex to = 0; to < count; ++to) {
      if (!changed.is_everywhere() && from != to && changed.Covers(from, to)) own_links_[from * count + to] = true;
      if (own_links_[from * count + to] && (changed.is_everywhere() || changed.Covers(from, to))) RenewLink(from, to);
    }
  }
}

bool Stage::CanDial(MachineIndex from, MachineIndex to) const {
  bool connects = true;
  for (const auto& [id, change] : link_changes_) {
    if (!change.is_everywhere() && change.Covers(from, to)) connects = change.link.connects.value_or(connects);
  }
  return connects;
}

// What is said of these two machines counts more than what is said of all.
void Stage::RenewLink(MachineIndex from, MachineIndex to) {
  simulation::LinkModel model;
  for (const bool everywhere : {true, false}) {
    for (const auto& [id, change] : link_changes_) {
      if (change.is_everywhere() != everywhere || (!everywhere && !change.Covers(from, to))) continue;
      Change(model, change.link);
    }
  }
  world_.network().SetLink(*machines_[from].host, *machines_[to].host, model);
  world_.network().SetDialable(*machines_[from].host, *machines_[to].host, CanDial(from, to));
}

}  // namespace grapevine::scenario
