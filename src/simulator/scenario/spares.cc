#include "scenario/spares.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/error_texts.h"
#include "base/random.h"
#include "scenario/event_kinds.h"
#include "scenario/ledger_model.h"
#include "scenario/machines.h"
#include "scenario/swarm_parts.h"

namespace grapevine::scenario {
namespace {

constexpr base::Duration kTimeToNoticeFault = 2s;
constexpr std::array kSingleFaults = {Action::kFreeze, Action::kCrash, Action::kPowerLoss, Action::kCut};

bool HasSparesAndOneFault(const Scenario& scenario, const ClientHistory& history) {
  const auto has_spare = [](const Organization& organization) {
    return organization.peers > 1 && organization.supply != Supply::kRelays && organization.fabric_peers.empty();
  };
  // Private data needs a second holder, and that one needs a spare.
  const bool has_copies = history.acknowledgements == 1 && history.members.size() > 1 && history.block_to_live == 0;
  return std::ranges::all_of(scenario.organizations, has_spare) && has_copies &&
         scenario.orderers >= (scenario.byzantine ? 4U : 3U) && scenario.links.empty() && scenario.lines.empty() &&
         scenario.events.size() == 1 && Has(kSingleFaults, scenario.events.front().action) &&
         scenario.events.front().from.empty() && history.faults.size() == 1;
}

}  // namespace

// Each statement has one draw, because compilers choose the order within an expression.
std::string DrawSpares(std::uint64_t seed) {
  base::Random random(seed);
  const bool is_byzantine = random.Chance(1, 4);
  const std::uint64_t orderers = is_byzantine ? 4 : 3;
  std::string text = fmt::format(
      "question: Do applications notice the fault of a machine that has a spare?\n"
      "answer: All was well {{recovery}} after it.\n"
      "strict: true\nblocks: 0\norderers: {}\nconsensus: {}\norganizations:\n",
      orderers, is_byzantine ? "BFT" : "raft");
  std::vector<std::string> machines;
  for (std::uint64_t i = 0; i < orderers; ++i) machines.push_back(fmt::format("orderer{}", i));
  for (const char* name : {"org1", "org2"}) {
    const char* const other = is_byzantine || random.Chance(1, 4) ? "orderers" : "leader";
    text += fmt::format("  {}: {{peers: 2, supply: {}}}\n", name, DrawIsPackaged(random) ? "packaged" : other);
    for (const int peer : {0, 1}) machines.push_back(fmt::format("peer{}.{}", peer, name));
  }
  const std::uint64_t at = 8'000 + random.Below(4'000);
  const std::uint64_t lasts = 10'000 + random.Below(random.Chance(1, 4) ? 70'000 : 20'000);
  text += fmt::format("applications:\n  calls: [{}]\n", DrawCalls(random));
  text += "  collection: [org1, org2]\n  requiredPeerCount: 1\n";
  text += fmt::format("  maxPeerCount: {}\n", 1 + random.Below(2));
  text += fmt::format("  every: {}s\n  for: {}ms\n", 1 + random.Below(3), at + lasts + 10'000);
  const Action fault = kSingleFaults[random.Below(kSingleFaults.size())];
  text += fmt::format("events:\n  - {{at: {}ms, {}: {}, for: {}ms}}\n", at, KindOf(fault).name,
                      machines[random.Below(machines.size())], lasts);
  return text + kSwarmExpectations;
}

std::vector<BrokenGuarantee> CheckSpares(const Scenario& scenario, const ClientHistory& history) {
  std::vector<BrokenGuarantee> broken;
  if (!scenario.is_strict || !HasSparesAndOneFault(scenario, history)) return broken;
  const ClientHistory::Fault& fault = history.faults.front();
  const LedgerModel model(history);
  for (const ClientCall& call : history.calls) {
    if (call.status.ok() || call.is_hasty || IsForbidden(history, call)) continue;
    if (call.peer == fault.machine || call.started <= fault.from + kTimeToNoticeFault) continue;
    // Endorsers also differ without any fault while a change of the call's keys is spreading.
    if (call.status.message.contains(texts::kPayloadsDiffer) &&
        model.HasChanged(call.operation, model.HeightAt(call.started - kSpreadTime), model.HeightAt(call.ended))) {
      continue;
    }
    broken.push_back({.figure = "unprovokedFailures",
                      .time = call.ended,
                      .peer = call.peer,
                      .text = fmt::format("{} ({} has a spare)", DescribeCall(call), fault.machine)});
  }
  return broken;
}

}  // namespace grapevine::scenario
