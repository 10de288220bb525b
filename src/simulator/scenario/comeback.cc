#include "scenario/comeback.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/random.h"
#include "scenario/event_kinds.h"
#include "scenario/ledger_model.h"
#include "scenario/machines.h"
#include "scenario/swarm_parts.h"

namespace grapevine::scenario {
namespace {

constexpr base::Duration kTimeToUseStream = 2s;
constexpr base::Duration kLongestProxyRestart = 1500ms;
// The swarm draws from this list, so a fault that appears twice is twice as likely.
constexpr std::array kComebackFaults = {Action::kMove,   Action::kMove,    Action::kRefuse, Action::kRefuse,
                                        Action::kForget, Action::kSwallow, Action::kCrash,  Action::kPowerLoss};

bool NeedsAllAndHasOneFault(const Scenario& scenario, const ClientHistory& history) {
  const auto is_plain = [&](const Organization& organization) {
    return Has(history.members, organization.name) && organization.supply != Supply::kRelays &&
           !organization.models_fabric && organization.fabric_peers.empty();
  };
  return std::ranges::all_of(scenario.organizations, is_plain) && history.acknowledgements > 0 &&
         history.acknowledgements + 1 == history.peers.size() && history.block_to_live == 0 && scenario.links.empty() &&
         scenario.lines.empty() && scenario.events.size() == 1 && scenario.events.front().every == 0s &&
         Has(kComebackFaults, scenario.events.front().action) && !history.faults.empty();
}

// Returns when the peer has a stream with each of the others that is newer than `since`, or Period::kNever.
base::Duration TimeOfNewStreams(const ClientHistory& history, const std::string& peer, base::Duration since) {
  base::Duration time = since;
  for (const auto& entry : history.peers) {
    if (entry.first == peer) continue;
    const auto found = std::ranges::find_if(history.streams, [&](const ClientHistory::Stream& stream) {
      return stream.authenticated > since &&
             std::minmax(stream.initiator, stream.responder) == std::minmax(peer, entry.first);
    });
    time = std::max(time, found == history.streams.end() ? Period::kNever : found->authenticated);
  }
  return time;
}

}  // namespace

// Each statement has one draw, because compilers choose the order within an expression.
std::string DrawComeback(std::uint64_t seed) {
  base::Random random(seed);
  std::string text =
      "question: Do private writes succeed as soon as a peer is back?\n"
      "answer: All was well {recovery} after the fault.\n"
      "strict: true\nblocks: 0\norganizations:\n";
  const std::uint64_t organizations = 1 + random.Below(2);
  const std::uint64_t count = random.Chance(1, 3) ? 3 : 2;
  std::vector<std::string> peers;
  for (std::uint64_t i = 1; i <= organizations; ++i) {
    const std::uint64_t own = i == 1 ? count + 1 - organizations : 1;
    text += fmt::format("  org{}: {{peers: {}, supply: {}}}\n", i, own, DrawIsPackaged(random) ? "packaged" : "leader");
    for (std::uint64_t k = 0; k < own; ++k) peers.push_back(fmt::format("peer{}.org{}", k, i));
  }
  random.Shuffle(peers);
  const Action fault = kComebackFaults[random.Below(kComebackFaults.size())];
  // A peer waits in its first 15 s for receivers that it lacks, which would hide a failure.
  const std::uint64_t at = 12'000 + random.Below(5'000);
  std::uint64_t lasts = 100 + random.Below(random.Chance(1, 2) ? 1'400 : 12'000);
  if (fault == Action::kRefuse && random.Chance(2, 3)) {  // All peers are behind one proxy, which restarts.
    lasts = kLongestProxyRestart / 1ms;
    peers = {"all"};
  }
  if (fault == Action::kForget) lasts = 30'000;  // TCP gives the connections up after this time.
  text += fmt::format("applications:\n  calls: [privateTransfer]\n  requiredPeerCount: {0}\n  maxPeerCount: {0}\n",
                      count - 1);
  text += fmt::format("  every: {}ms\n  for: {}ms\n", 500 * organizations, at + lasts + 10'000);
  text += fmt::format("events:\n  - {{at: {}ms, {}: {}, {}}}\n", at, KindOf(fault).name, peers.front(),
                      fault == Action::kForget ? "from: all" : fmt::format("for: {}ms", lasts));
  return text + kSwarmExpectations;
}

std::vector<BrokenGuarantee> CheckComeback(const Scenario& scenario, const ClientHistory& history) {
  std::vector<BrokenGuarantee> broken;
  if (!scenario.is_strict || !NeedsAllAndHasOneFault(scenario, history)) return broken;
  const Event& event = scenario.events.front();
  const ClientHistory::Fault& fault = history.faults.front();
  const base::Duration end = fault.from + event.lasts.value_or(0s);
  const bool is_proxy_restart = event.action == Action::kRefuse && event.lasts <= kLongestProxyRestart;
  if (!is_proxy_restart && (history.faults.size() > 1 || !history.peers.contains(fault.machine))) return broken;
  const base::Duration due =
      is_proxy_restart ? end : TimeOfNewStreams(history, fault.machine, fault.from) + kTimeToUseStream;
  const bool spares_clients = event.action == Action::kForget && !event.from.empty();
  for (const ClientCall& call : history.calls) {
    const bool is_private_write = call.method == ClientCall::Method::kEndorse && call.operation.is_private();
    if (!is_private_write || call.status.ok() || call.is_hasty || call.started <= due) continue;
    // The fault may have hit the client's own connection, which no peer can replace.
    if (call.peer == fault.machine && call.dialled <= end && !is_proxy_restart && !spares_clients) continue;
    broken.push_back({.figure = "unprovokedFailures",
                      .time = call.ended,
                      .peer = call.peer,
                      .text = DescribeCall(call) + " (all peers were back)"});
  }
  return broken;
}

}  // namespace grapevine::scenario
