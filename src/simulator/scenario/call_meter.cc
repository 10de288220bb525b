#include "scenario/call_meter.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "ledger/block.h"
#include "ledger/transaction_id.h"
#include "scenario/call_needs.h"
#include "scenario/comeback.h"
#include "scenario/disturbances.h"
#include "scenario/event_kinds.h"
#include "scenario/machines.h"
#include "scenario/spares.h"

namespace grapevine::scenario {
namespace {

// Clients go on for this long after the last machine has had its time to recover.
constexpr base::Duration kFaultlessTime = 10s;

}  // namespace

CallMeter::CallMeter(Stage& stage, OnFailure on_failure)
    : Meter(stage), network_(stage), on_failure_(std::move(on_failure)) {}

bool CallMeter::AllAreReady() const {
  return !stage_.scenario().has_applications() ||
         std::ranges::all_of(stage_.machines(), [](const Stage::Machine& machine) {
           return !machine.peer || !machine.running || machine.peer->is_ready();
         });
}

void CallMeter::Begin() {
  const Scenario& scenario = stage_.scenario();
  if (!scenario.has_applications()) return;
  begun_ = stage_.Now();
  calls_until_ = std::max(scenario.at_least, kRecoveryTime);
  for (const Event& event : scenario.events) calls_until_ = std::max(calls_until_, event.at + kFaultlessTime);
  for (const auto& [channel, state] : stage_.chains()) AddChannel(channel, state);
}

void CallMeter::AddChannel(const std::string& channel, const Stage::ChainState& state) {
  const Scenario& scenario = stage_.scenario();
  const std::vector<std::string>& organizations = state.description->organizations;
  ClientHistory& history = histories_[channel] = DescribeChannel(scenario, *state.description);
  history.acknowledgements = scenario.applications.acknowledgements;
  history.members = state.private_members;
  history.block_to_live = scenario.applications.block_to_live;
  history.endorsements = organizations.size() / 2 + 1;
  if (scenario.byzantine) history.orderer_quorum = (scenario.orderers + (scenario.orderers - 1) / 3 + 2) / 2;
  history.within = scenario.applications.within;
  history.blocks.resize(state.chain->height());
  for (const std::string& organization : organizations) {
    clients_.push_back(std::make_unique<BankClient>(network_, organization, channel, history));
  }
}

// The event's block has not been ordered yet.
void CallMeter::HappenedInChannel(const Event& event, const std::string& channel) {
  ClientHistory& history = histories_.at(channel);
  if (event.action == Action::kLosePrivate) history.lost_values.push_back(event.at);
  if (event.action != Action::kUpgrade) return;
  history.upgrades.push_back(history.blocks.size());
  calls_until_ =
      std::max(calls_until_, event.at + history.rejoin_time + (event.collection.empty() ? 0s : kReconciliationTime));
  for (const std::string& name : event.collection) {
    if (Has(history.members, name) || !Stage::HasMember(stage_.chains().at(channel), name)) continue;
    history.members.push_back(name);
    history.admissions[name] = history.blocks.size();
  }
}

void CallMeter::Happened(const Event& event) {
  if (histories_.empty()) return;
  if (KindOf(event.action).targets == Targets::kChannels) {
    for (const std::string& channel : event.who) HappenedInChannel(event, channel);
    return;
  }
  const base::Duration recovery =
      stage_.scenario().is_strict ? histories_.begin()->second.rejoin_time + kSpreadTime : kRecoveryTime;
  ClientHistory::Fault fault{.machine = ClientHistory::kHostilePeers,
                             .from = event.action == Action::kJoin ? 0s : event.at,
                             .until = event.at + event.lasts.value_or(0s) + recovery,
                             .is_lag = event.action == Action::kLag};
  calls_until_ = std::max(calls_until_, fault.until + kFaultlessTime);
  if (IsPermanent(event)) fault.until = base::Duration::max();
  const std::vector<std::string> affected = AffectedMachines(stage_.scenario(), event);
  for (auto& [channel, history] : histories_) {
    std::ranges::move(DisturbancesOf(stage_.scenario(), event, channel), std::back_inserter(history.disturbances));
    if (event.action == Action::kLeave && event.channel != channel) continue;
    if (event.action == Action::kHostile) history.faults.push_back(fault);
    for (const Stage::Machine& machine : stage_.machines()) {
      // A peer behind a relay has no other way to the ordering service.
      if (!Has(affected, machine.name) && !Has(affected, machine.relay)) continue;
      history.faults.emplace_back(fault).machine = machine.name;
    }
  }
}

void CallMeter::Ordered(const std::string& channel, std::uint64_t number, std::size_t) {
  if (histories_.empty()) return;
  ClientHistory::Block& block = histories_.at(channel).blocks.emplace_back();
  block.time = last_busy_ = Now();
  const ledger::BlockView ordered = ledger::ParseBlock(stage_.chains().at(channel).chain->block(number)).value();
  for (const base::ByteView envelope : ordered.transactions)
    block.transactions.push_back(ledger::TransactionId(envelope));
}

void CallMeter::Authenticated(MachineIndex initiator, MachineIndex responder) {
  for (auto& [channel, history] : histories_) {
    history.streams.push_back({Now(), stage_.machines()[initiator].name, stage_.machines()[responder].name});
  }
}

void CallMeter::Look() {
  const bool has_ended = Now() >= stage_.scenario().applications.lasts.value_or(calls_until_);
  for (const auto& client : clients_) {
    if (has_ended) client->Finish();
    if (!has_ended || !client->is_idle()) last_busy_ = Now();
  }
  for (const auto& [channel, history] : histories_) {
    for (std::uint64_t& next = counted_[channel]; next < history.calls.size(); ++next) {
      const ClientCall& call = history.calls[next];
      if (IsForbidden(history, call)) continue;
      ++calls_;
      if (call.status.ok()) continue;
      ++failed_;
      on_failure_(call);
    }
  }
}

// A peer with several channels is ready if any of them serves, which says nothing about the others.
void CallMeter::LookClosely() {
  if (!stage_.scenario().is_strict) return;
  for (const Stage::Machine& machine : stage_.machines()) {
    const auto has_peer = [&](const auto& entry) { return entry.second.peers.contains(machine.name); };
    if (!machine.running || machine.is_fabric || std::ranges::count_if(histories_, has_peer) != 1) continue;
    auto& [channel, history] = *std::ranges::find_if(histories_, has_peer);
    node::Channel* const joined = machine.peer->Find(channel);
    if (joined == nullptr || machine.obstacles > machine.partial_cuts) continue;
    history.probes[machine.name].push_back({Now(), machine.peer->is_ready(), joined->committer()->height()});
  }
}

bool CallMeter::is_over() const { return clients_.empty() || Now() - last_busy_ >= kSpreadTime; }

const std::vector<BrokenGuarantee>& CallMeter::Check() {
  for (auto& [channel, history] : histories_) {
    history.end = Now();
    std::vector<BrokenGuarantee> found = CheckHistory(history);
    std::ranges::move(CheckSpares(stage_.scenario(), history), std::back_inserter(found));
    std::ranges::move(CheckComeback(stage_.scenario(), history), std::back_inserter(found));
    for (BrokenGuarantee& broken : found) {
      broken.text = channel + ": " + broken.text;
      (broken.figure == kKnownLimitFigure ? limited_ : broken_).push_back(std::move(broken));
    }
  }
  return broken_;
}

void CallMeter::AddTo(Figures& figures) const {
  if (histories_.empty()) return;
  figures["calls"].value = calls_;
  figures["failedCalls"].value = failed_;
  for (const char* name : kGuaranteeFigures) figures[name] = {};
  if (stage_.scenario().is_strict) figures[kReadinessFigure] = {};
  if (!limited_.empty()) figures[kKnownLimitFigure] = {.value = std::ssize(limited_), .where = limited_.front().peer};
  for (const BrokenGuarantee& broken : broken_) {
    Figure& figure = figures[std::string(broken.figure)];
    if (figure.value++ == 0) figure.where = broken.peer;
  }
}

}  // namespace grapevine::scenario
