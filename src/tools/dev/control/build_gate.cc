#include "dev/control/build_gate.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/inspection.h"
#include "client/printable.h"
#include "dev/dev_files.h"
#include "endorsement/proposal.h"
#include "validation/system_chaincodes.h"

namespace grapevine::tools {

namespace {

// A gateway refuses more than 500 calls at once, and new calls need room too.
constexpr std::size_t kMaxReleasedCalls = 250;
constexpr base::Duration kReleasePatience = std::chrono::seconds(5);

bool IsFirstCall(const DevPlan& plan, const endorsement::Proposal& proposal) {
  const auto matches = [&](const DevCall& call) { return std::ranges::equal(call.arguments, proposal.input.args()); };
  return std::ranges::any_of(plan.chaincodes, [&](const DevDefinition& one) {
    return one.name == proposal.chaincode && std::ranges::any_of(one.calls, matches);
  });
}

}  // namespace

void BuildGate::Admit(const base::Bytes& signed_proposal, Decided decided) {
  for (DevChaincode& chaincode : chaincodes_) chaincode.NoticeSaves();
  const auto any_is = [this](BuildState state) {
    return std::ranges::count(chaincodes_, state, &DevChaincode::state) > 0;
  };
  const bool waits = any_is(BuildState::kBuilding);
  if (!waits && !any_is(BuildState::kBroken)) return decided({});
  Publish();
  const auto proposal = endorsement::ParseProposal(signed_proposal);
  const auto exempts = [&](const base::Bytes& one) {
    return one.empty() ? IsFirstCall(world_.plan, *proposal) : one == signed_proposal;
  };
  if (!proposal || !validation::FindSystemName(proposal->chaincode).name.empty() ||
      std::ranges::any_of(exempt_, exempts))
    return decided({});
  if (!waits) return decided(Decide(proposal->chaincode));
  if (waiting_.size() == kMaxWaiting)
    return decided({base::StatusCode::kUnavailable, "too many calls wait for a chaincode's build: try again", {}});
  const bool is_unbuilt = std::ranges::any_of(chaincodes_, &DevChaincode::has_changed);
  waiting_.push_back({proposal->chaincode, round_ + (is_unbuilt ? 1 : 0), std::move(decided)});
}

base::Handle BuildGate::Exempt(base::Bytes signed_proposal) {
  return base::Handle([this, at = exempt_.insert(exempt_.end(), std::move(signed_proposal))] { exempt_.erase(at); });
}

base::Status BuildGate::Decide(const std::string& name) const {
  const auto called = std::ranges::find(chaincodes_, name, &DevChaincode::name);
  if (called == chaincodes_.end() || called->failure().empty()) return {};
  return {base::StatusCode::kFailedPrecondition, "chaincode " + name + " is broken:\n" + called->failure(), {}};
}

bool BuildGate::needs_round() const {
  return !waiting_.empty() || std::ranges::any_of(chaincodes_, &DevChaincode::has_changed);
}

void BuildGate::EndRound() {
  Publish();
  const auto has_room = [this] { return exempt_.size() < kMaxReleasedCalls; };
  bool is_patient = true;
  while (!waiting_.empty() && waiting_.front().round <= round_) {
    if (is_patient && !has_room()) is_patient = world_.waiter.Until(has_room, kReleasePatience, "calls").has_value();
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    next.decided(Decide(next.chaincode));
  }
  GRAPEVINE_INVARIANT(waiting_.empty() || waiting_.front().round == round_ + 1);
}

std::string BuildGate::Describe() const {
  constexpr std::array kNames = {"current", "building", "broken"};
  auto all = nlohmann::json::object();
  for (const DevChaincode& one : chaincodes_) {
    if (!one.is_managed()) continue;
    all[one.name()] = {
        {"state", kNames.at(std::to_underlying(one.state()))}, {"build", one.builds()}, {"source", one.source()}};
    if (one.state() == BuildState::kBroken)
      all[one.name()].update({{"message", one.failure()}, {"failedStep", one.failed_step()}});
  }
  return CompactJson(all);
}

// A full disk must not fail calls, and the terminal has the same messages.
void BuildGate::Publish() {
  std::string text = Describe();
  if (text != published_ && PutFile(world_.layout.builds(), text)) published_ = std::move(text);
}

}  // namespace grapevine::tools
