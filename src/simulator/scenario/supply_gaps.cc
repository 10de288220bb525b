#include "scenario/supply_gaps.h"

#include <algorithm>
#include <chrono>
#include <optional>

namespace grapevine::scenario {
namespace {

// Grapevine's peer needs at most this long to give up one dead or silent orderer.
constexpr base::Duration kOrdererChangeTime = std::chrono::seconds(10);
// It probes its orderer after this part of the time for which the channel has been quiet.
constexpr int kQuietTimePerProbePause = 4;

// Returns whether a disturbance is at a machine, or at its link to `client`.
bool HindersUseOf(const Disturbance& disturbance, const std::string& machine, const std::string& client) {
  if (disturbance.effect == Disturbance::Effect::kNoChaincode) return false;
  if (disturbance.effect != Disturbance::Effect::kApart) return disturbance.machine == machine;
  return std::minmax(machine, client) == std::minmax(disturbance.machine, disturbance.other);
}

Period Prolonged(const Disturbance& disturbance, base::Duration recovery) {
  return {disturbance.period.from, disturbance.period.until + recovery};
}

Periods CommonPeriods(const Periods& some, const Periods& others) {
  Periods common;
  for (const Period one : some) {
    for (const Period other : others) {
      if (one.Overlaps(other)) common.push_back({std::max(one.from, other.from), std::min(one.until, other.until)});
    }
  }
  return common;
}

// Returns the same times in ascending periods that do not overlap.
Periods JoinedPeriods(Periods periods) {
  std::ranges::sort(periods, {}, &Period::from);
  Periods joined;
  for (const Period period : periods) {
    if (joined.empty() || !joined.back().Overlaps(period)) joined.push_back(period);
    joined.back().until = std::max(joined.back().until, period.until);
  }
  return joined;
}

// Returns when Grapevine's peer has left a faulty orderer. It may try each other faulty one first.
base::Duration TimeOfOrdererChange(const ClientHistory& history, const std::string& peer, const Disturbance& fault) {
  base::Duration time = fault.is_outage() ? fault.period.from : fault.period.until;
  const auto later = std::ranges::upper_bound(history.blocks, time, {}, &ClientHistory::Block::time);
  time += (time - (later == history.blocks.begin() ? base::Duration() : later[-1].time)) / kQuietTimePerProbePause;
  const Period change{fault.period.from, time + kOrdererChangeTime};
  for (const auto& entry : history.organizations) {
    const auto is_in_the_way = [&](const Disturbance& other) {
      return HindersUseOf(other, entry.first, peer) && other.period.Overlaps(change);
    };
    if (entry.second.empty() && std::ranges::any_of(history.disturbances, is_in_the_way)) time += kOrdererChangeTime;
  }
  return time;
}

// Adds what a sibling's faults explain. Followers replace a leader that is dead, silent or cut off from the orderers,
// so such a fault only begins their wait anew. They cannot tell a slow leader from slow orderers as soon.
void AddFaultsOfLeader(const ClientHistory& history, const std::string& leader, Periods& periods) {
  for (const Disturbance& fault : history.disturbances) {
    const std::string& far_end = fault.machine == leader ? fault.other : fault.machine;
    const auto organization = history.organizations.find(far_end);
    const bool is_towards_orderer = organization != history.organizations.end() && organization->second.empty();
    if (!HindersUseOf(fault, leader, is_towards_orderer ? far_end : leader)) continue;
    if (fault.is_outage()) {
      AddPeriods(periods, {{fault.period.from, fault.period.from}, {fault.period.until, fault.period.until}});
    } else {
      periods.push_back(Prolonged(fault, history.rejoin_time));
    }
  }
}

}  // namespace

// Fabric's peer stays with a silent orderer. Any peer may stay with one that is slow or withholds blocks.
Periods FindTimesWithoutOrderers(const ClientHistory& history, const std::string& peer) {
  const bool changes_soon = history.is_strict && !history.peers.at(peer).is_fabric;
  Periods periods;
  for (const Disturbance& fault : history.disturbances) {
    const bool is_own = HindersUseOf(fault, peer, peer) && fault.effect != Disturbance::Effect::kLate;
    if (is_own) periods.push_back(Prolonged(fault, history.rejoin_time));
  }
  std::optional<Periods> without_any;
  for (const auto& [orderer, organization] : history.organizations) {
    if (!organization.empty()) continue;
    Periods without_it;
    for (const Disturbance& fault : history.disturbances) {
      if (!HindersUseOf(fault, orderer, peer)) continue;
      without_it.push_back(Prolonged(fault, history.rejoin_time));
      periods.push_back(without_it.back());
      if (changes_soon)
        periods.back().until = std::min(periods.back().until, TimeOfOrdererChange(history, peer, fault));
    }
    without_any = JoinedPeriods(without_any ? CommonPeriods(*without_any, without_it) : without_it);
  }
  AddPeriods(periods, without_any.value_or(Periods()));
  return periods;
}

base::Duration HealthyPartOf(const ClientHistory& history, const std::string& peer, Period wait) {
  const ClientHistory::Peer& settings = history.peers.at(peer);
  Periods explained = FindTimesWithoutOrderers(history, settings.relay.empty() ? peer : settings.relay);
  for (const std::string& source : settings.sources) {
    if (history.peers.at(source).is_fabric || settings.is_fabric) return {};
    if (settings.follows && source != peer) AddFaultsOfLeader(history, source, explained);
  }
  for (const Disturbance& fault : history.disturbances) {
    const bool is_towards_source = fault.effect == Disturbance::Effect::kApart &&
                                   std::ranges::any_of(settings.sources, [&](const std::string& source) {
                                     return HindersUseOf(fault, source, peer);
                                   });
    // Hostile peers may be elected.
    const bool is_hostile = settings.follows && fault.machine == ClientHistory::kHostilePeers;
    if (is_towards_source || is_hostile || HindersUseOf(fault, peer, peer)) {
      explained.push_back(Prolonged(fault, history.rejoin_time));
    }
  }
  base::Duration longest{};
  for (const Period period : JoinedPeriods(std::move(explained))) {
    if (!period.Overlaps(wait)) continue;
    longest = std::max(longest, period.from - wait.from);
    wait.from = period.until;
  }
  return std::max(longest, wait.until - wait.from);
}

}  // namespace grapevine::scenario
