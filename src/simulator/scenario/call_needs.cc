#include "scenario/call_needs.h"

#include <algorithm>
#include <set>

#include "scenario/machines.h"

namespace grapevine::scenario {

bool CallNeeds::HasFault(const std::string& machine, Period period, bool is_lag) const {
  return std::ranges::any_of(history_.faults, [&](const ClientHistory::Fault& fault) {
    return fault.is_lag == is_lag && fault.from <= period.until && fault.until >= period.from &&
           fault.machine == machine;
  });
}

bool CallNeeds::IsCurrent(const std::string& peer, Period period) const {
  const std::string& own = history_.organizations.at(peer);
  for (const auto& [machine, organization] : history_.organizations) {
    if ((organization.empty() || organization == own) && !Serves(machine, period)) return false;
  }
  return !HasFault(peer, period, true) && Serves(ClientHistory::kHostilePeers, period);
}

bool CallNeeds::MustHold(const std::string& peer, const std::string& key, const LedgerModel::Change& change,
                         Period call) const {
  const std::vector<std::string>& endorsers = change.origin->executors;
  const auto can_fetch = [&](Period period) {
    return IsCurrent(peer, period) &&
           std::ranges::any_of(endorsers, [&](const std::string& endorser) { return Serves(endorser, period); });
  };
  const base::Duration ordered = history_.blocks[change.origin_block].time;
  if (Has(endorsers, peer) || can_fetch({ordered, ordered + kSpreadTime})) return true;
  // A value can be fetched later, too, until its holders remove it.
  return !model_.IsRemoved(key, change, model_.HeightAt(call.until)) && can_fetch(call);
}

bool CallNeeds::HasPrivateValues(const ClientCall& call, std::uint64_t shown) const {
  bool has_all = !call.operation.is_range() || !history_.MayHaveLostValue(call.peer, call.ended);
  for (std::uint64_t height = shown; has_all && height <= model_.HeightAt(call.ended); ++height) {
    model_.Execute(call.operation, height, [&](const std::string& key, const LedgerModel::Change& change) {
      has_all = has_all && MustHold(call.peer, key, change, {call.started, call.ended});
      return true;
    });
  }
  return has_all;
}

bool CallNeeds::HasEndorsers(const ClientCall& call,
                             bool (CallNeeds::*qualifies)(const std::string&, Period) const) const {
  std::set<std::string> organizations;
  for (const auto& [machine, organization] : history_.organizations) {
    const bool is_fit = !organization.empty() && (this->*qualifies)(machine, {call.started, call.ended});
    if (is_fit) organizations.insert(organization);
    if (!is_fit && machine == call.peer) return false;
  }
  return call.operation.is_private() || organizations.size() >= history_.endorsements;
}

bool CallNeeds::IsContended(const ClientCall& call) const {
  if (call.method != ClientCall::Method::kEndorse || call.operation.is_private() || history_.endorsements == 1) {
    return false;
  }
  const std::uint64_t lowest =
      HasEndorsers(call, &CallNeeds::IsCurrent) ? model_.HeightAt(call.started - kSpreadTime) : 0;
  return model_.HasChanged(call.operation, lowest, model_.HeightAt(call.ended));
}

// The empty organisation stands for the orderers.
bool CallNeeds::MayInvolve(const ClientCall& call, const std::string& organization) const {
  using enum ClientCall::Method;
  if (call.method == kHeight) return false;
  if (organization.empty()) return call.method == kSubmit || call.method == kCommitStatus;
  if (organization == call.organization) return true;
  if (call.operation.is_private()) return call.method != kSubmit && Has(history_.members, organization);
  return call.method == kEndorse;
}

std::optional<base::Duration> CallNeeds::TimeLimit(const ClientCall& call, std::uint64_t shown) const {
  using enum ClientCall::Method;
  const Period period{call.started, call.ended};
  base::Duration limit = history_.within;
  if (!Serves(ClientHistory::kHostilePeers, period)) limit += kFailoverTime;
  std::size_t orderers = 0;
  bool has_peer = false;
  for (const auto& [machine, organization] : history_.organizations) {
    if (!Serves(machine, period)) {
      if (MayInvolve(call, organization)) limit += kFailoverTime;
    } else if (organization.empty()) {
      ++orderers;
    } else if (call.peer.empty() ? organization == call.organization : machine == call.peer) {
      has_peer = true;
    }
  }
  if (!has_peer) return std::nullopt;
  if (call.peer.empty() || call.method == kHeight) return limit;
  if (call.method == kCommitStatus && HasFault(call.peer, period, true)) return std::nullopt;
  if (call.method == kCommitStatus || call.method == kSubmit) {
    return orderers >= history_.orderer_quorum ? std::optional(limit) : std::nullopt;
  }
  if (call.operation.is_private() && !HasPrivateValues(call, shown)) return std::nullopt;
  if (call.method == kEndorse && !HasEndorsers(call, &CallNeeds::Serves)) return std::nullopt;
  // The first endorser executes before the others, and a repeated proposal after the abandoned one. If their results
  // differ, each may catch up and execute again.
  const auto peers = static_cast<std::int64_t>(history_.organizations.size());
  const base::Duration executions = (call.is_repeated ? 3 : 2) * call.operation.busy();
  return limit + (IsContended(call) ? peers * (kSpreadTime + executions) : executions);
}

}  // namespace grapevine::scenario
